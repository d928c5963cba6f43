import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';

/** An engine with configs, and a clock that the test sets. */
const ENGINE = `
import json, time
from everswarm.session.releases import Releases

now, configs = 1000, {}
time.time = lambda: now

def read(path, filters={}):
    return list(configs.values())

def ask(method, path, body=None):
    name, _, version = path.removeprefix("/configs/").partition("/update?version=")
    if method == "DELETE":
        del configs[name]
    elif name == "create":
        if body["Name"] in configs:
            return 409, [], b""
        configs[body["Name"]] = {"ID": body["Name"], "Version": {"Index": 1}, "CreatedAt": body["Name"], "Spec": body}
    elif int(version) != configs[name]["Version"]["Index"]:
        return 500, [], b"update out of sequence"
    else:
        configs[name].update({"Spec": body, "Version": {"Index": int(version) + 1}})
    return 200, [], b""

def shop():
    return Releases("shop", read, ask)

def begin(name, by, seen, force=False, drop=(), at=None):
    about = json.dumps({"by": by})
    after = {"after": seen.newest["Name"], "version": seen.newest["version"]}
    return (at or shop()).begin({"name": name, "about": about, "data": "", "force": force, "drop": drop, **after})[0] < 300

told = []
say = told.append
`;

function told(script: string): unknown {
  const cwd = new URL('../../../templates', import.meta.url);
  const input = `${ENGINE}${script}\nprint(json.dumps(told))`;
  return JSON.parse(execFileSync('python3', ['-B', '-'], { cwd, input, encoding: 'utf8' }));
}

describe('the lock of a stack', () => {
  it('goes to one of two that begin at the same moment, also if that one asks twice', () => {
    const script = `
seen = shop()
told += [begin("r1", "ana", seen, at=seen), begin("r1", "bob", seen, at=seen), begin("r1", "ana", seen)]`;
    assert.deepEqual(told(script), [true, false, true]);
  });

  it('is refused to a plan from before the end of the last release', () => {
    const script = `
begin("r1", "ana", shop())
early = shop()
say(begin("r2", "bob", early))
shop().end({"name": "r1", "end": "good"})
told += [begin("r2", "bob", early), begin("r2", "bob", shop(), drop=["r1"]), list(configs)]`;
    assert.deepEqual(told(script), [false, false, true, ['r2']]);
  });

  it('lasts while its release sends requests, and then expires', () => {
    const script = `
begin("r1", "ana", shop())
now += 40
shop().renew()
for now in (now + 40, now + 46):
    say(shop().is_busy())
say(begin("r2", "bob", shop()))`;
    assert.deepEqual(told(script), [true, false, true]);
  });

  it('can be taken only from the release that a person has seen', () => {
    const script = `
before = shop()
begin("r1", "ana", before)
told += [begin("r2", "bob", before, force=True), begin("r2", "bob", shop(), force=True)]`;
    assert.deepEqual(told(script), [false, true]);
  });
});
