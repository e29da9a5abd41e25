production:
  adapter: postgresql
  url: postgres://postgres@db:5432/postgres
