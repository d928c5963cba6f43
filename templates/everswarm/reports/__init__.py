"""Programs that only read, and print a report."""
