"""Ends the TCP connections of tasks whose other end has vanished."""
