#!/usr/bin/env python3
"""Runs the native binary with the given arguments, and records which methods it calls. Only for Linux on x64.

Each method starts with a breakpoint, which the first call removes, so the binary soon runs at its usual speed. SIGUSR1 sets the
breakpoints again. The environment variable TRACE_FOLDER names a folder with these files:

  binary        the binary, or a link to it
  breakpoints   the methods' addresses, one on each line, in ascending order
  calls         receives the address of each breakpoint that is hit; several tracers may share it
"""
import ctypes
import os
import pathlib
import signal
import sys

PTRACE_TRACEME, PTRACE_PEEKUSER, PTRACE_POKEUSER, PTRACE_CONT, PTRACE_SETOPTIONS = 0, 3, 6, 7, 0x4200
PTRACE_O_TRACECLONE, PTRACE_O_EXITKILL = 1 << 3, 1 << 20
WAIT_FOR_THREADS = 0x40000000
# The offset of the instruction pointer in the kernel's user_regs_struct.
RIP_OFFSET = 16 * 8
BREAKPOINT = b"\xcc"

_libc = ctypes.CDLL(None, use_errno=True)
_libc.ptrace.argtypes, _libc.ptrace.restype = [ctypes.c_long] * 4, ctypes.c_long


def ptrace(request: int, thread: int, address: int = 0, data: int = 0) -> int:
    result: int = _libc.ptrace(request, thread, address, data)
    if result == -1:
        raise OSError(ctypes.get_errno(), f"ptrace: {os.strerror(ctypes.get_errno())}")
    return result


def start(binary: pathlib.Path, arguments: list[str]) -> int:
    """Returns a process that is stopped before its first instruction, and that ends with the tracer."""
    process = os.fork()
    if process == 0:
        ptrace(PTRACE_TRACEME, 0)
        os.execv(binary, [str(binary), *arguments])
    os.waitpid(process, 0)
    ptrace(PTRACE_SETOPTIONS, process, 0, PTRACE_O_TRACECLONE | PTRACE_O_EXITKILL)
    return process


class Breakpoints:
    def __init__(self, process: int, addresses: list[int]) -> None:
        self._memory = os.open(f"/proc/{process}/mem", os.O_RDWR)
        first = addresses[0]
        code = bytearray(os.pread(self._memory, addresses[-1] + 1 - first, first))
        self._originals = {address: code[address - first] for address in addresses}
        self._removed: list[int] = []
        for address in addresses:
            code[address - first] = BREAKPOINT[0]
        os.pwrite(self._memory, code, first)

    def remove(self, address: int) -> None:
        os.pwrite(self._memory, bytes([self._originals[address]]), address)
        self._removed.append(address)

    def set_again(self) -> None:
        while self._removed:
            os.pwrite(self._memory, BREAKPOINT, self._removed.pop())


def trace(folder: pathlib.Path, arguments: list[str]) -> int:
    """Returns the binary's exit code."""
    process = start((folder / "binary").resolve(), arguments)
    breakpoints = Breakpoints(process, [int(line) for line in (folder / "breakpoints").read_text().split()])
    signal.signal(signal.SIGUSR1, lambda *_: breakpoints.set_again())
    calls = os.open(folder / "calls", os.O_WRONLY | os.O_APPEND)
    ptrace(PTRACE_CONT, process)
    while True:
        thread, status = os.waitpid(-1, WAIT_FOR_THREADS)
        if not os.WIFSTOPPED(status):
            if thread == process:
                return os.waitstatus_to_exitcode(status)
            continue
        number, is_clone_event = os.WSTOPSIG(status), status >> 16 != 0
        try:
            if number == signal.SIGTRAP and not is_clone_event:
                address = ptrace(PTRACE_PEEKUSER, thread, RIP_OFFSET) - len(BREAKPOINT)
                breakpoints.remove(address)
                os.write(calls, b"%d\n" % address)
                ptrace(PTRACE_POKEUSER, thread, RIP_OFFSET, address)
            # A new thread starts with SIGSTOP. All other signals belong to the binary, whose GC needs them.
            ptrace(PTRACE_CONT, thread, 0, 0 if number in (signal.SIGTRAP, signal.SIGSTOP) else number)
        except ProcessLookupError:
            # Another thread has ended the process, whose status follows.
            continue


if __name__ == "__main__":
    sys.exit(trace(pathlib.Path(os.environ["TRACE_FOLDER"]), sys.argv[1:]))
