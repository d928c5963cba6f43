"""Reads a certificate in DER. Python's `ssl` reads only those that it trusts. Source: RFC 5280, section 4.1"""

from everswarm.swarm import seconds

VERSION, UTC_TIME, DNS_NAME = 0xA0, 0x17, 0x82


def fields_of(data: bytes) -> list[tuple[int, bytes]]:
    """Returns the tag and the content of each field."""
    fields = []
    while data:
        tag, length, start = data[0], data[1], 2
        if length > 0x80:
            start += length - 0x80
            length = int.from_bytes(data[2:start], "big")
        fields.append((tag, data[start:start + length]))
        data = data[start + length:]
    return fields


def time_of(tag: int, content: bytes) -> int:
    text = content.decode()
    if tag == UTC_TIME:
        text = ("20" if text < "50" else "19") + text
    return seconds(f"{text[:4]}-{text[4:6]}-{text[6:8]}T{text[8:10]}:{text[10:12]}:{text[12:14]}")


def validity_of(certificate: bytes) -> tuple[int, int]:
    """Returns its start and its end, in seconds since the epoch. Raises IndexError or ValueError for other bytes."""
    whole = fields_of(certificate)[0][1]
    signed = fields_of(whole)[0][1]
    _serial, _algorithm, _issuer, validity, *_ = [content for tag, content in fields_of(signed) if tag != VERSION]
    start, end = fields_of(validity)
    return time_of(*start), time_of(*end)


def covers(certificate: bytes, host: str) -> bool:
    names = [host, "*." + host.partition(".")[2]]
    return any(bytes([DNS_NAME, len(name)]) + name.encode() in certificate for name in names)
