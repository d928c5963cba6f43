"""An operator's connection to a container. Begin at main.py."""
