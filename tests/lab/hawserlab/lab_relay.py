# SPDX-License-Identifier: GPL-2.0-or-later
"""lab_relay.py PORT: relays each connection of the listening socket on standard input to PORT on loopback."""
import asyncio
import contextlib
import socket
import sys


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()


async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer):
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", int(sys.argv[1]))
        await asyncio.gather(copy(reader, far_writer), copy(far_reader, writer))


async def main() -> None:
    server = await asyncio.start_server(relay, sock=socket.socket(fileno=0), backlog=512)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(main())
