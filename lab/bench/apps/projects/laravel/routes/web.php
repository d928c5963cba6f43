<?php
use Illuminate\Http\Request;
use Illuminate\Support\Facades\{DB, Queue, Route};

Route::get('/', function () {
    $manifest = json_decode(file_get_contents(public_path('build/manifest.json')), true);
    $style = asset('build/'.$manifest['resources/app.css']['file']);
    return "<link rel=\"stylesheet\" href=\"$style\">\n".DB::table('notes')->pluck('text')->join("\n");
});

Route::post('/', function (Request $request) {
    $file = $request->file('file');
    $file->storeAs('', $file->getClientOriginalName(), 'public');
    Queue::push(new App\ListUpload($file->getClientOriginalName()));
});
