class NotesController < ActionController::API
  def index
    render plain: ['release-1', *Note.pluck(:text)].join("\n")
  end

  def create
    Note.create!(text: params[:text])
  end
end
