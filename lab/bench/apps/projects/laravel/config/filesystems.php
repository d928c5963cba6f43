<?php
return ['disks' => ['public' => ['driver' => 'local', 'root' => storage_path('app/public'), 'visibility' => 'public']]];
