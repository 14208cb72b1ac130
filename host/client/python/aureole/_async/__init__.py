"""The client for asyncio. `generate.py` makes the blocking client from `client.py` and `requests.py`."""
