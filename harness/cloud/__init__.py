"""What stands for AWS, Google Cloud and Azure in tests; see README.md."""
