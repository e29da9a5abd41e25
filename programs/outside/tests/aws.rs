//! S3 keeps its objects, and the services of AWS answer in XML where their SDKs expect it.

use stormglass_outside::{Config, Fault};

use crate::{World, request};

fn signed(service: &str, line: &str, headers: &str, body: &str) -> String {
    request(
        line,
        &format!("Authorization: AWS4 Credential=a/1/r/{service}/aws4_request\r\n{headers}"),
        body,
    )
}

#[test]
fn objects_are_put_read_listed_and_deleted() {
    let mut world = World::new(Config::default());
    for (line, headers, body, wanted) in [
        ("GET /b/a", "", "", "<Code>NoSuchKey</Code>"),
        ("PUT /b/a", "", "abc", "ETag: \"900150983cd24fb0d6963f7d28e17f72\""),
        ("PUT /b/a", "If-None-Match: *\r\n", "x", " 412 "),
        (
            "PUT /b/d/%26",
            "x-amz-decoded-content-length: 2\r\n",
            "2;s=1\r\nxy\r\n0\r\nsum:1\r\n\r\n",
            " 200 ",
        ),
        ("PUT /b/d/copy", "x-amz-copy-source: b/d/%26\r\n", "", "<CopyObjectResult>"),
        ("GET /b/d/copy", "", "", "Length: 2\r\n\r\nxy"),
        ("GET /b/a", "Range: bytes=1-9\r\n", "", "bytes 1-2/3\r\nContent-Length: 2\r\n\r\nbc"),
        (
            "GET /b?delimiter=%2F",
            "",
            "",
            "</Contents><CommonPrefixes><Prefix>d/</Prefix></CommonPrefixes></",
        ),
        ("GET /b?prefix=d&max-keys=1", "", "", "<NextContinuationToken>d/&amp;<"),
        ("GET /b?continuation-token=d/%26", "", "", "<KeyCount>1<"),
        ("DELETE /b/a", "", "", " 204 "),
        ("POST /b?delete", "", "<Delete><Key>d/&amp;</Key><Key>d/copy</Key></Delete>", "<Deleted>"),
        ("GET /b", "", "", "<KeyCount>0<"),
    ] {
        let answer = world.call(&signed("s3", line, headers, body), None);
        assert!(answer.contains(wanted), "{line}: {answer}");
    }
}

#[test]
fn the_parts_of_an_upload_are_joined_in_their_order() {
    let mut world = World::new(Config::default());
    let mut call = |line: &str, body| world.call(&signed("s3", line, "", body), None);
    let begun = call("POST /b/a?uploads", "");
    let id = &begun.split_once("<UploadId>").expect("it has an id").1[..15];
    call(&format!("PUT /b/a?uploadId={id}&partNumber=10"), "second");
    call(&format!("PUT /b/a?uploadId={id}&partNumber=2"), "first ");
    call(
        &format!("POST /b/a?uploadId={id}"),
        "<a><PartNumber>2</PartNumber><PartNumber>10</PartNumber></a>",
    );
    let by_host = request("GET /a", "", "").replace("pay.test", "b.s3.eu-west-1.amazonaws.com");
    assert!(world.call(&by_host, None).ends_with("\r\nfirst second"));
}

#[test]
fn a_service_with_forms_answers_and_refuses_in_xml() {
    let (mut world, call) =
        (World::new(Config::default()), signed("ses", "POST /", "", "Action=SendEmail"));
    assert!(world.call(&call, None).contains("<SendEmailResponse><SendEmailResult><MessageId>"));
    assert!(
        world
            .call(&call, Some(Fault::RateLimit))
            .contains("<ErrorResponse><Error><Code>Throttling<")
    );
}
