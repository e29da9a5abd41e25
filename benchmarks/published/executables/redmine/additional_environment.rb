config.secret_key_base = 'only-for-tests'
config.logger = Logger.new($stdout)
config.log_level = :warn
config.active_record.dump_schema_after_migration = false
