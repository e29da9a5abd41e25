<?php

// phpcs:disable PSR1.Files.SideEffects -- WordPress expects its constants and its start in this file.

define('DB_NAME', 'app');
define('DB_USER', 'app');
define('DB_PASSWORD', '');
define('DB_HOST', 'db');
define('DB_CHARSET', 'utf8mb4');
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('AUTOMATIC_UPDATER_DISABLED', true);
define('WP_DEFAULT_THEME', 'twentytwentyone');
$table_prefix = 'wp_';
require_once ABSPATH . 'wp-settings.php';
