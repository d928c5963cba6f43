<?php
namespace App;

use Illuminate\Support\Facades\DB;
use Illuminate\Support\Facades\Storage;

/** The page links to an upload only after the queue's worker has found the file. */
class ListUpload implements \Illuminate\Contracts\Queue\ShouldQueue
{
    public function __construct(private string $name) {}

    public function handle()
    {
        if (Storage::disk('public')->exists($this->name)) DB::table('notes')->insert(['text' => "/storage/$this->name"]);
    }
}
