<?php
namespace App;

use Illuminate\Console\Scheduling\Schedule;
use Illuminate\Support\Facades\DB;

class Console extends \Illuminate\Foundation\Console\Kernel
{
    protected function schedule(Schedule $schedule)
    {
        $schedule->call(fn () => DB::table('notes')->insert(['text' => 'scheduled at '.date('H:i')]))->everyMinute();
    }
}
