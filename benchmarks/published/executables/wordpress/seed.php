<?php

// Creates the tables and the author's account.
// phpcs:disable PSR1.Files.SideEffects -- The installation reads these constants, and calls this function.

define('WP_INSTALLING', true);
define('WP_SITEURL', 'http://localhost:8000');

// Sends no mail.
function wp_new_blog_notification()
{
}

require 'deps/wp-load.php';
require 'deps/wp-admin/includes/upgrade.php';
wp_install('Blog', 'admin', 'admin@example.com', false, '', 'only-for-tests');
