"""Encryption: AES-256 with the secret on which both sides have agreed."""

import base64
import gzip
import json
import os
import subprocess

from everswarm.engine import Refused
from everswarm.session.arguments import NUMBER, SESSION

# Systems Manager keeps 24,000 characters of an output.
PAGE = 23000


def openssl(*words, data):
    ended = subprocess.run(["openssl", *words], input=data, capture_output=True, check=False)
    if ended.returncode != 0:
        raise Refused("openssl can't read or write this session's data; start again")
    return ended.stdout


def cipher(data, *more):
    secret = "file:" + os.path.join(SESSION, "secret")
    return openssl("enc", "-aes-256-cbc", "-pbkdf2", "-iter", "1", "-md", "sha256", "-pass", secret, *more, data=data)


def read_request():
    with open(os.path.join(SESSION, "request-" + NUMBER), encoding="ascii") as file:
        return json.loads(gzip.decompress(cipher(base64.b64decode(file.read()), "-d")))


def write_answer(answer):
    packed = gzip.compress(json.dumps(answer).encode())
    text = base64.b64encode(cipher(packed, "-e")).decode()
    pages = [text[at:at + PAGE] for at in range(0, len(text), PAGE)]
    # The first page last, because it says that the answer is complete.
    for number, page in reversed(list(enumerate(pages, 1))):
        place = os.path.join(SESSION, f"answer-{NUMBER}-{number}")
        with open(place + ".new", "w", encoding="ascii") as file:
            file.write(f"{len(pages)} {page}\n")
        os.replace(place + ".new", place)
