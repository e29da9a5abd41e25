//! The built-in functions of PostgreSQL and MySQL. Any other function may write.
//!
//! An application may define a function with one of these names, too. So a read is only a first guess, and the sweep takes each
//! statement for a commit for which its server syncs.

use super::{Dialect, access};
use crate::work::{Access, Level, channel};

/// Stands for all advisory locks among the tables, since their numbers are values.
const ADVISORY_LOCKS: &str = "advisory locks";
/// Stands for a sequence or a channel whose name is computed.
const ANY: &str = "#";

/// Adds the call of a function to an access. `first` is its first argument, if that is a string.
pub(super) fn call(name: &str, first: Option<&str>, dialect: Dialect, access: &mut Access) {
    let sequence = || {
        let parts = Vec::from_iter(first?.split('.').map(|part| part.trim_matches('"')));
        access::name(&parts, dialect)
    };
    let sequence = || sequence().unwrap_or_else(|| format!("sequence {ANY}"));
    match name {
        "nextval" => access.add(Level::Lock, sequence()),
        "setval" => access.add(Level::Write, sequence()),
        "pg_notify" => access.add(Level::Write, channel(first.unwrap_or(ANY).as_bytes())),
        _ if is_advisory(name) => {
            access.is_blocking |=
                name == "get_lock" || name.starts_with("pg_advisory") && !name.contains("unlock");
            access.add(Level::Lock, ADVISORY_LOCKS.to_owned());
        }
        _ if changes_nothing(name) => {}
        _ => access.level = Level::Unknown,
    }
}

/// True for the functions that are known to write or to lock.
pub(super) fn writes_or_locks(name: &str) -> bool {
    matches!(name, "nextval" | "setval" | "pg_notify") || is_advisory(name)
}

fn is_advisory(name: &str) -> bool {
    name.starts_with("pg_advisory_")
        || name.starts_with("pg_try_advisory_")
        || matches!(name, "get_lock" | "release_lock" | "release_all_locks")
}

pub(super) fn changes_nothing(name: &str) -> bool {
    NAMES.split(' ').any(|known| known == name)
}

/// The functions that change no data. Some keywords look like functions to the parser.
const NAMES: &str = "\
    all any array coalesce exists greatest grouping if ifnull interval isnull least nullif num_nonnulls num_nulls \
    row some value values default \
    any_value avg bit_and bit_or bit_xor bool_and bool_or corr count covar_pop covar_samp cume_dist dense_rank every \
    first_value group_concat lag last_value lead max min mode nth_value ntile percent_rank percentile_cont \
    percentile_disc range_agg rank row_number std stddev stddev_pop stddev_samp string_agg sum var_pop var_samp \
    variance \
    abs acos asin atan atan2 bit_count cbrt ceil ceiling conv cos cot crc32 degrees div exp floor gcd lcm ln log \
    log10 log2 mod pi pow power radians rand random round scale sign sin sqrt tan trunc truncate width_bucket \
    ascii bin binary bit_length btrim char char_length character_length charset chr collation concat concat_ws \
    convert convert_from convert_to decode elt encode field find_in_set format from_base64 hex initcap insert instr \
    lcase left length locate lower lpad ltrim mid normalize octet_length ord overlay position quote quote_ident \
    quote_literal quote_nullable repeat replace reverse right rpad rtrim soundex space split_part starts_with strcmp \
    string_to_array string_to_table strpos substr substring substring_index to_ascii to_base64 to_hex translate trim \
    ucase unaccent unhex upper \
    aes_decrypt aes_encrypt bin_to_uuid crypt digest gen_random_bytes gen_random_uuid gen_salt hashtext \
    hashtextextended hmac md5 sha sha1 sha2 sha224 sha256 sha384 sha512 uuid uuid_short uuid_to_bin uuidv4 uuidv7 \
    adddate addtime age clock_timestamp convert_tz curdate current_date current_time current_timestamp curtime date \
    date_add date_bin date_format date_part date_sub date_trunc datediff day dayname dayofmonth dayofweek dayofyear \
    extract from_days from_unixtime hour isfinite justify_days justify_hours justify_interval last_day localtime \
    localtimestamp make_date make_interval make_time make_timestamp make_timestamptz makedate maketime microsecond \
    minute month monthname now quarter sec_to_time second statement_timestamp str_to_date subdate subtime sysdate \
    time time_format time_to_sec timediff timeofday timestamp timestampadd timestampdiff timezone to_char to_date \
    to_days to_number to_timestamp transaction_timestamp unix_timestamp utc_date utc_time utc_timestamp week weekday \
    weekofyear year yearweek \
    cardinality daterange generate_series generate_subscripts hstore int4range int8range isempty numrange point \
    row_to_json to_json to_jsonb tsrange tstzrange unnest \
    levenshtein match phraseto_tsquery plainto_tsquery setweight similarity to_tsquery to_tsvector \
    websearch_to_tsquery word_similarity \
    bool float4 float8 int2 int4 int8 text \
    host inet6_aton inet6_ntoa inet_aton inet_client_addr inet_ntoa inet_server_addr inet_server_port \
    col_description connection_id current_database current_schema current_schemas current_setting current_user \
    currval database enum_range format_type found_rows is_free_lock is_used_lock last_insert_id lastval \
    obj_description pg_backend_pid pg_blocking_pids pg_client_encoding pg_encoding_to_char pg_has_role \
    pg_listening_channels pg_my_temp_schema pg_options_to_table pg_partition_ancestors pg_postmaster_start_time \
    pg_relation_is_publishable pg_size_pretty pg_sleep pg_tablespace_location pg_typeof pg_wal_lsn_diff row_count \
    schema session_user set_config shobj_description sleep system_user user version \
    array_agg array_append array_cat array_dims array_fill array_length array_lower array_ndims array_position \
    array_positions array_prepend array_remove array_replace array_to_json array_to_string array_upper \
    json_agg json_array json_array_append json_array_elements json_array_elements_text json_array_insert \
    json_array_length json_arrayagg json_build_array json_build_object json_contains json_contains_path json_each \
    json_each_text json_exists json_extract json_extract_path json_extract_path_text json_insert json_keys \
    json_length json_merge_patch json_merge_preserve json_object json_object_agg json_object_keys json_objectagg \
    json_overlaps json_populate_record json_populate_recordset json_query json_quote json_remove json_replace \
    json_search json_set json_strip_nulls json_to_record json_to_recordset json_type json_typeof json_unquote \
    json_valid json_value \
    jsonb_agg jsonb_array_elements jsonb_array_elements_text jsonb_array_length jsonb_build_array \
    jsonb_build_object jsonb_each jsonb_each_text jsonb_exists jsonb_extract_path jsonb_extract_path_text \
    jsonb_insert jsonb_object jsonb_object_agg jsonb_object_keys jsonb_path_exists jsonb_path_match jsonb_path_query \
    jsonb_path_query_array jsonb_path_query_first jsonb_populate_record jsonb_populate_recordset jsonb_pretty \
    jsonb_set jsonb_strip_nulls jsonb_to_record jsonb_to_recordset jsonb_typeof \
    regexp_count regexp_instr regexp_like regexp_match regexp_matches regexp_replace regexp_split_to_array \
    regexp_split_to_table regexp_substr ts_headline ts_rank ts_rank_cd uuid_generate_v1 uuid_generate_v4 \
    uuid_generate_v5 \
    st_area st_asbinary st_asewkb st_asgeojson st_astext st_contains st_distance st_distance_sphere st_dwithin \
    st_geomfromtext st_intersects st_makepoint st_point st_setsrid st_transform st_within st_x st_y \
    has_column_privilege has_database_privilege has_schema_privilege has_table_privilege \
    information_schema._pg_expandarray pg_column_size pg_current_wal_lsn pg_current_xact_id pg_database_size \
    pg_function_is_visible pg_get_constraintdef pg_get_expr pg_get_indexdef pg_get_serial_sequence \
    pg_get_userbyid pg_get_viewdef pg_is_in_recovery pg_last_wal_receive_lsn pg_last_wal_replay_lsn \
    pg_last_xact_replay_timestamp pg_relation_size pg_table_is_visible pg_table_size pg_total_relation_size \
    pg_type_is_visible to_regclass to_regnamespace to_regproc to_regtype txid_current";
