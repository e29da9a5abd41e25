<?php

$wgServer = 'http://localhost:8000';
$wgScriptPath = '';
$wgDBtype = 'postgres';
$wgDBserver = 'db';
$wgDBname = 'postgres';
$wgDBuser = 'postgres';
$wgDBpassword = 'only-for-tests';
$wgDBmwschema = 'mediawiki';
$wgSecretKey = 'only-for-tests';
// All users of a test have one address.
$wgRateLimits = [];
$wgPasswordAttemptThrottle = [];
// The worker runs the jobs.
$wgJobRunRate = 0;
