"""The programs of the SSM documents. templates/README.md says how a document carries them."""
