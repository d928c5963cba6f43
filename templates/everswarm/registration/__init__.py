"""Finds and restarts the tasks that Docker has left out of its DNS and its load balancing (decision 111)."""
