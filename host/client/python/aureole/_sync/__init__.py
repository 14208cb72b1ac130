"""The blocking client. Only `transport.py` is written by hand."""
