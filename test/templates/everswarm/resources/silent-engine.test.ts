import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { python } from './python.ts';

/** Prints the monitor's report. With the argument `answers`, Docker answers while the monitor looks at the disk. */
const REPORT = `import socket, tempfile
from everswarm.resources import report
answers = sys.argv[1] == "answers"
with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX) as engine:
    sys.argv[1:] = [f"{folder}/docker.sock", folder, folder, folder]
    engine.bind(sys.argv[1])
    engine.listen()
    def look_at_disk(*_):
        if answers:
            with engine.accept()[0] as connection:
                connection.recv(4096)
                connection.sendall(b"HTTP/1.1 200 OK\\r\\nContent-Length: 2\\r\\n\\r\\n{}")
        return []
    report.disk_entries = look_at_disk
    report.ENGINE_TIMEOUT = 0
    report.print_list = lambda name, entries, most: print(json.dumps(entries))
    report.main()`;

describe("the monitor's report about Docker (Safety 39)", () => {
  it('names a Docker that accepts the request and gives no answer', async () => {
    assert.deepEqual(await python(REPORT, ['hangs']), [{ kind: 'silent-engine' }]);
  });

  it('is empty if Docker has answered, although the look at the disk has used up the time', async () => {
    assert.deepEqual(await python(REPORT, ['answers']), []);
  });
});
