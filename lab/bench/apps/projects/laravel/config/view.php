<?php
return ['paths' => [resource_path()], 'compiled' => storage_path('framework/views')];
