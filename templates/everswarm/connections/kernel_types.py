"""Looks up a function in the kernel's description of its own types (BTF): https://docs.kernel.org/bpf/btf.html"""

import struct

# After the magic number: the header's size, and the offset and size of the types and of the names.
HEADER = struct.Struct("=4x5I")
# Each type begins with the offset of its name, and a word that has its kind and the number of its members.
TYPE = struct.Struct("=II4x")

INT, ARRAY, STRUCT, UNION, ENUM = 1, 3, 4, 5, 6
FUNC, FUNC_PROTO, VAR, DATASEC, DECL_TAG, ENUM64 = 12, 13, 14, 15, 17, 19
BYTES_AFTER_TYPE = {INT: 4, ARRAY: 12, VAR: 4, DECL_TAG: 4}
BYTES_PER_MEMBER = {STRUCT: 12, UNION: 12, ENUM: 8, FUNC_PROTO: 8, DATASEC: 12, ENUM64: 12}


def find_function_id(btf: bytes, name: str) -> int:
    """A type's ID is its position in the list, so this must step over all earlier types."""
    header_size, types_offset, types_size, names_offset, _ = HEADER.unpack_from(btf)
    position, names = header_size + types_offset, header_size + names_offset
    end = position + types_size
    wanted = name.encode() + b"\0"
    type_id = 1
    while position < end:
        name_offset, info = TYPE.unpack_from(btf, position)
        kind, members = info >> 24 & 0x1F, info & 0xFFFF
        if kind == FUNC and btf.startswith(wanted, names + name_offset):
            return type_id
        position += TYPE.size + BYTES_AFTER_TYPE.get(kind, 0) + members * BYTES_PER_MEMBER.get(kind, 0)
        type_id += 1
    raise OSError(f"the kernel has no function {name}")
