require 'rails'
require 'active_record/railtie'
require 'action_controller/railtie'

$stdout.sync = true

module Shop
  class Application < Rails::Application
    config.load_defaults 6.1
    config.api_only = true
    config.eager_load = true
    config.cache_classes = true
    config.logger = ActiveSupport::Logger.new($stdout)
    config.log_level = :warn
    config.active_record.dump_schema_after_migration = false
  end
end
