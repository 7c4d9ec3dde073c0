"""Other projects' sources: which ones, how they are fetched, and how they are compiled."""
