"""The requests of an operator's session. Begin at main.py."""
