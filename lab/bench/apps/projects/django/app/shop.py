"""Stores each order in PostgreSQL, and lets a worker write its receipt."""
# mypy: disable-error-code=import, allow-untyped-decorators
import os
from pathlib import Path

from celery import Celery
from django.conf import settings
from django.core.management import execute_from_command_line
from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import HttpRequest, HttpResponse
from django.urls import path

USER, PASSWORD = os.environ['POSTGRES_USER'], os.environ['POSTGRES_PASSWORD']
DATABASE = {'ENGINE': 'django.db.backends.postgresql', 'HOST': 'db', 'NAME': USER, 'USER': USER, 'PASSWORD': PASSWORD}
settings.configure(ALLOWED_HOSTS=['*'], DATABASES={'default': DATABASE}, ROOT_URLCONF=__name__, SECRET_KEY='shop',
                   TIME_ZONE='UTC', DEBUG=True)
application = get_wsgi_application()
queue = Celery('shop', broker='redis://redis')


@queue.task
def write_receipt(item: str) -> None:
    Path('/srv/media', item).write_text(item)


def orders(request: HttpRequest) -> HttpResponse:
    with connection.cursor() as cursor:
        if request.method == 'POST':
            cursor.execute('insert into orders values (%s)', [request.POST['item']])
            write_receipt.delay(request.POST['item'])
        cursor.execute('select item from orders')
        return HttpResponse(f'release-1 {cursor.fetchall()}')


urlpatterns = [path('', orders)]

if __name__ == '__main__':
    execute_from_command_line()
    connection.cursor().execute('create table if not exists orders (item text)')
