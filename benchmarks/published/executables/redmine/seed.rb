require './config/environment'

ActiveRecord::Migration.verbose = false
ActiveRecord::Base.connection.migration_context.migrate
ActiveRecord::Base.descendants.each(&:reset_column_information)
Redmine::DefaultData::Loader.load('en')
# Anyone may sign up without a mail, and create a project.
Setting.self_registration = '3'
Role.non_member.add_permission!(:add_project)
