"""Runs the organisms that nodes of earlier releases have stored."""
