<?php
header('X-Release: release-1');
