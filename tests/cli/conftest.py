# SPDX-License-Identifier: GPL-2.0-or-later
"""What pytest leaves to a shell script that runs it in a namespace, with arguments."""
collect_ignore = ["test_gnbd_access.py", "test_gnbd_data.py", "test_gnbd_identity.py", "test_gnbd_restart.py"]
