<?php
// Hides the list of files.
