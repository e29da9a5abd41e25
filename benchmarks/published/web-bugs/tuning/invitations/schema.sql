create unique index one_invitation on post_office_email ("to", subject);
