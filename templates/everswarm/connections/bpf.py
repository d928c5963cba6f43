"""Assembles and runs a BPF iterator without a compiler. The numbers are from the kernel's header linux/bpf.h.

An iterator is a program that the kernel verifies, and then calls for each of its objects of one kind when we ask for
that. It is attached to no event, so it never runs by itself: https://docs.kernel.org/bpf/bpf_iterators.html
"""

import ctypes
import os
import struct

from everswarm.network.namespaces import LIBC

Instructions = list[bytes]

# The registers. A call changes all of them except SAVED and STACK.
RESULT, ARG1, ARG2, ARG3, ARG4, ARG5, SAVED, STACK = 0, 1, 2, 3, 4, 5, 6, 10

SYSTEM_CALLS = {"x86_64": 321, "aarch64": 280}
BPF_PROG_LOAD, BPF_LINK_CREATE, BPF_ITER_CREATE = 5, 28, 33
BPF_PROG_TYPE_TRACING = 26
BPF_TRACE_ITER = 28


def encode(opcode: int, target: int = 0, source: int = 0, offset: int = 0, number: int = 0) -> bytes:
    return struct.pack("<BBhi", opcode, source << 4 | target, offset, number)


def assign(target: int, number: int) -> bytes:
    return encode(0xB7, target, number=number)


def copy(target: int, source: int) -> bytes:
    return encode(0xBF, target, source)


def add(target: int, number: int) -> bytes:
    return encode(0x07, target, number=number)


def load_pointer(target: int, address: int, offset: int) -> bytes:
    return encode(0x79, target, address, offset)


def store_int(address: int, offset: int, number: int) -> bytes:
    return encode(0x62, address, offset=offset, number=number)


def call(helper: int) -> bytes:
    return encode(0x85, number=helper)


def return_zero() -> Instructions:
    return [assign(RESULT, 0), encode(0x95)]


def return_if_null(register: int) -> Instructions:
    skip_unless_null = encode(0x55, register, offset=len(return_zero()))
    return [skip_unless_null, *return_zero()]


def ask_kernel(command: int, attributes: bytes) -> int:
    """Makes the system call bpf(2), and returns the new file descriptor."""
    number = ctypes.c_long(SYSTEM_CALLS[os.uname().machine])
    descriptor: int = LIBC.syscall(number, command, ctypes.create_string_buffer(attributes), len(attributes))
    if descriptor < 0:
        raise OSError(f"the kernel refuses the BPF program: {os.strerror(ctypes.get_errno())}")
    return descriptor


def load_iterator(instructions: Instructions, function_id: int) -> int:
    """Returns a file descriptor for `run_iterator`. The kernel unloads the program when this process ends."""
    code, licence = ctypes.create_string_buffer(b"".join(instructions)), ctypes.create_string_buffer(b"Apache-2.0")
    # The gaps are the fields of `union bpf_attr` that stay zero.
    program = ask_kernel(BPF_PROG_LOAD, struct.pack(
        "=IIQQ 24x 16s 4x I 36x I",
        BPF_PROG_TYPE_TRACING, len(instructions), ctypes.addressof(code), ctypes.addressof(licence),
        b"everswarm", BPF_TRACE_ITER, function_id,
    ))
    try:
        return ask_kernel(BPF_LINK_CREATE, struct.pack("=I 4x I", program, BPF_TRACE_ITER))
    finally:
        os.close(program)


def run_iterator(link: int) -> None:
    """The kernel runs the program while we read the program's output, which is empty."""
    with open(ask_kernel(BPF_ITER_CREATE, struct.pack("=I", link)), "rb", buffering=0) as output:
        output.read(1)
