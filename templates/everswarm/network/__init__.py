"""The check and the repair of the overlay networks."""
