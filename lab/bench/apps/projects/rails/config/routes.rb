Rails.application.routes.draw do
  get '/up', to: ->(_) { [200, {}, ['up']] }
  root 'notes#index'
  post '/:text', to: 'notes#create'
end
