"""The programs for cron jobs."""
