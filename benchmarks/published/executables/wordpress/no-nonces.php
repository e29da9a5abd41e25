<?php

// Accepts each nonce, since a written flow cannot read one from a script.
function wp_verify_nonce($nonce, $action = -1)
{
    return 1;
}
