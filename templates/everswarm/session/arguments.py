"""The arguments of a session's program, after the engine's socket."""

import sys

# The session's directory, the Docker command, and the number of the request.
SESSION, DOCKER, NUMBER = sys.argv[2:5]
