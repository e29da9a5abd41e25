//! The clients of a first manifest: recorded flows, or flows from an OpenAPI document.

use crate::drafts::draft_of;

const WEB: &str = "Procfile web: serve";

const HAR: &str = r#"{"log": {"entries": [{"response": {"status": 200}, "request": {"method": "POST",
    "url": "http://localhost/login", "postData": {"text": "{\"password\": \"p\"}"}}}]}}"#;

const SHOP: &str = r##"docs/openapi.yaml openapi: 3.1.0
servers: [{url: "http://localhost/v1"}]
security: [{oauth: []}]
components:
  securitySchemes: {oauth: {type: oauth2, flows: {password: {tokenUrl: /v1/token}}}}
  schemas:
    Account: {required: [email, password], properties: {email: {type: string}, password: {type: string}}}
    Loop: {required: [next], properties: {next: {$ref: "#/components/schemas/Loop"}}}
    Order:
      required: [id, shelf_id, count, size]
      properties:
        id: {type: integer, readOnly: true}
        shelf_id: {type: integer}
        count: {type: integer, minimum: 2}
        size: {enum: [S, M]}
        note: {type: string}
paths:
  /signup: {post: {requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Account"}}}}}}
  /users: {post: {requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Account"}}}}}}
  /users/{id}: {delete: {}}
  /shelfs:
    post:
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Loop"}}}}
      responses: {201: {content: {application/json: {schema: {properties: {data: {properties: {id: {}}}}}}}}}
  /shelfs/{shelfId}: {get: {}}
  /shelfs/{shelf}/books:
    post: {requestBody: {content: {application/json: {schema: {properties: {title: {type: string}, isbn: {}}}}}}}
  /shelfs/{shelf}/books/{slug}: {delete: {}}
  /orders: {post: {requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}}}
  /orders/{id}: {get: {}, patch: {}, delete: {}}
"##;

fn requests<'t>(text: &'t str, flow: &str) -> Vec<&'t str> {
    let start = format!("[[clients.flow.{flow}]]\nrequest = \"");
    text.split(&start).skip(1).filter_map(|step| step.split('"').next()).collect()
}

#[test]
fn recordings_are_the_flows_of_a_draft() {
    let [first, second] = ["login.har", "tests/login.har"].map(|name| format!("{name} {HAR}"));
    let text = draft_of(&[WEB, &first, &second, "tests/e2e/bad.har {", SHOP]);
    for part in [
        "\nflows = [\"login.har\"]\n",
        "left out tests/login.har, since another",
        "left out tests/e2e/bad.har: this is not a HAR file",
        "commit login.har only if",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert!(!text.contains("http.home") && !text.contains("clients.flow"), "{text}");
    assert!(draft_of(&[WEB]).contains("`stormglass record --url http://localhost:8000"));
}

#[test]
fn an_openapi_document_gives_a_flow_for_each_resource_but_accounts() {
    let text = draft_of(&[WEB, SHOP]);
    let start = ["POST /v1/signup", "POST /v1/token", "POST /v1/shelfs"];
    let orders = [
        "POST /v1/orders",
        "GET /v1/orders/{4.id}",
        "PATCH /v1/orders/{4.id}",
        "DELETE /v1/orders/{4.id}",
    ];
    assert_eq!(requests(&text, "orders"), [&start[..], &orders].concat(), "{text}");
    let books =
        ["POST /v1/shelfs/{3.data.id}/books", "DELETE /v1/shelfs/{3.data.id}/books/{4.slug}"];
    assert_eq!(requests(&text, "books"), [&start[..], &books].concat(), "{text}");
    for part in [
        r#"json = { count = 2, shelf_id = "{3.data.id}", size = "S" }"#,
        r#"json = { title = "{fresh}" }"#,
        r#"username = "{fresh}@example.com" }"#,
        r#"headers = { Authorization = "Bearer {2.access_token}" }"#,
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert!(!text.contains("/users") && !text.contains("YOUR PASSWORD"), "{text}");

    let text = draft_of(&[WEB, &SHOP.replace("  /signup", "  /other")]);
    assert!(text.contains("YOUR PASSWORD") && text.contains("replace the values"), "{text}");
}

#[test]
fn a_document_of_swagger_in_json_names_its_key() {
    let text = draft_of(&[
        WEB,
        r#"swagger.json {"swagger": "2.0", "basePath": "/api", "security": [{"key": []}],
        "securityDefinitions": {"key": {"type": "apiKey", "in": "header", "name": "X-Key"}},
        "paths": {"/pets/{id}": {"get": {}}, "/pets": {"post": {"parameters": [
            {"in": "body", "name": "pet", "required": true, "schema": {"properties": {"name": {"type": "string"}}}},
            {"in": "query", "name": "age", "required": true, "type": "integer"}]}}}}"#,
    ]);
    assert_eq!(requests(&text, "pets"), ["POST /api/pets?age=1", "GET /api/pets/{1.id}"], "{text}");
    assert!(text.contains("{ X-Key = \"YOUR KEY\" }\njson = { name = \"{fresh}\" }"), "{text}");
    assert!(draft_of(&[WEB, "api.yml openapi: 3\na: ["]).contains("drafted no flows from api.yml"));
}

#[test]
fn a_draft_follows_the_addresses_of_the_recording_and_the_settings() {
    let har = format!("a.har {}", HAR.replace("localhost", "localhost:8102"));
    for (file, expected) in [
        (WEB, "http://web:8102"),
        ("Procfile web: serve --port 81", "http://web:81\""),
        ("Procfile web: php -S localhost:82", "php -S 0.0.0.0:82"),
        ("requirements.txt shop[postgresql]", "requirements.txt has postgresql"),
        ("a.ini # redis://localhost\nurl = postgres://a@localhost/b", "a.ini:2 has a database at"),
    ] {
        let text = draft_of(&[file, &har]);
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn a_document_may_refer_to_other_files() {
    let root = "api/OPENAPI.YAML   openapi: 3.0.0\n  paths: {/pets: {$ref: paths/pets.yaml}, '/pets/{id}': {get: {}}}";
    let path = "api/paths/pets.yaml post: {requestBody: {content: {application/json: {schema: {$ref: '../pet.json#/Pet'}}}}}";
    let pet = r##"api/pet.json {"Pet": {"required": ["age"], "properties": {"age": {"$ref": "#/Age"}}},
        "Age": {"type": "integer", "minimum": "3"}}"##;
    let text = draft_of(&[WEB, root, path, pet]);
    assert!(text.contains("json = { age = 3 }"), "{text}");
    assert!(
        draft_of(&[WEB, root, path])
            .contains("`../pet.json#/Pet` of api/paths/pets.yaml names no file")
    );
}

#[test]
fn the_runs_of_a_draft_begin_after_its_recording() {
    let draft = |time: &str| {
        let started = format!(r#""startedDateTime": "{time}", "request""#);
        draft_of(&[WEB, &format!("a.har {}", HAR.replace("\"request\"", &started))])
    };
    let text = draft("2027-02-27T23:59:00.000-08:00");
    assert!(text.contains("\nstart_date = 2027-03-01\n"), "{text}");
    for time in ["2026-01-01T00:00:00Z", "9999-12-31T00:00:00Z", "yesterday at noon"] {
        assert!(!draft(time).contains("start_date"), "{time}");
    }
}
