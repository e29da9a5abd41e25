services:
  web:
    image: busybox:local
    command: [/busybox, httpd, -f, -h, /www]
    restart: always

x-stormglass:
  clients:
    url: http://web:80
    http: { page: GET / }
    operations: 8
  faults:
    lasts: 3s
