//! S3 keeps its objects, and the services of AWS answer in XML where their SDKs expect it.

use std::time::Duration;

use stormglass_outside::{Config, Fault};

use crate::{World, request};

fn signed(service: &str, line: &str, headers: &str, body: &str) -> String {
    request(
        line,
        &format!("Authorization: AWS4 Credential=a/1/r/{service}/aws4_request\r\n{headers}"),
        body,
    )
}

/// The tag of the content `abc`.
const TAG: &str = "\"900150983cd24fb0d6963f7d28e17f72\"";
/// The time of its write, and the second before it.
const WRITTEN: &str = "Fri, 01 Jan 2027 00:00:00 GMT";
const EARLIER: &str = "Thu, 31 Dec 2026 23:59:59 GMT";

/// A world with the object `/b/a`, a minute after its write.
fn with_object() -> World {
    let (mut world, date) =
        (World::new(Config::default()), Duration::from_millis(1_798_761_600_900));
    world.providers.set_date(date);
    world.s3("PUT /b/a", "", "abc");
    world.providers.set_date(date + Duration::from_secs(60));
    world
}

impl World {
    /// The headers are separated by `|`, and may name the constants above.
    fn s3(&mut self, line: &str, headers: &str, body: &str) -> String {
        let headers =
            headers.replace("TAG", TAG).replace("WRITTEN", WRITTEN).replace("EARLIER", EARLIER);
        let headers =
            String::from_iter(headers.split_terminator('|').map(|it| format!("{it}\r\n")));
        self.call(&signed("s3", line, &headers, body), None)
    }

    /// Begins an upload to `/b/a` with the parts 1 and 2. Returns the line that completes it.
    fn upload(&mut self) -> String {
        let begun = self.s3("POST /b/a?uploads", "", "");
        let id = &begun.split_once("<UploadId>").expect("it has an id").1[..15];
        for (number, content) in [(1, "n"), (2, "ew")] {
            self.s3(&format!("PUT /b/a?uploadId={id}&partNumber={number}"), "", content);
        }
        format!("POST /b/a?uploadId={id}")
    }
}

fn parts(numbers: &[u32]) -> String {
    let all = numbers.iter().map(|it| format!("<Part><PartNumber>{it}</PartNumber></Part>"));
    format!("<Upload>{}</Upload>", String::from_iter(all))
}

#[test]
fn reads_and_copies_obey_their_conditions_in_the_documented_order() {
    for (conditions, status) in [
        ("if-match: TAG", "200"),
        ("if-match: \"0\", TAG", "200"),
        ("if-match: *", "200"),
        ("if-match: \"0\"", "412"),
        ("if-none-match: TAG", "304"),
        ("if-none-match: \"0\"", "200"),
        ("if-modified-since: WRITTEN", "304"),
        ("if-modified-since: EARLIER", "200"),
        ("if-unmodified-since: WRITTEN", "200"),
        ("if-unmodified-since: EARLIER", "412"),
        ("if-match: TAG|if-unmodified-since: EARLIER", "200"),
        ("if-none-match: TAG|if-modified-since: EARLIER", "304"),
        ("if-none-match: \"0\"|if-modified-since: WRITTEN", "200"),
        ("if-match: \"0\"|if-none-match: TAG", "412"),
    ] {
        let mut world = with_object();
        for line in ["GET /b/a", "HEAD /b/a"] {
            assert_eq!(&world.s3(line, conditions, "")[9..12], status, "{line} {conditions}");
        }
        let of_copy =
            conditions.replace("if-", "x-amz-copy-source-if-") + "|x-amz-copy-source: b/a";
        let of_part = world.upload().replace("POST", "PUT") + "&partNumber=3";
        for line in ["PUT /b/copy", &of_part] {
            assert_eq!(
                world.s3(line, &of_copy, "")[9..12],
                status.replace("304", "412"),
                "{of_copy}"
            );
        }
        assert_eq!(world.providers.objects().count(), if status == "200" { 2 } else { 1 });
    }
}

#[test]
fn each_kind_of_write_obeys_its_condition() {
    for (condition, with_object_status, without_object_status) in [
        ("if-match: TAG", "200", "404"),
        ("if-match: \"0\"", "412", "404"),
        ("if-none-match: *", "412", "200"),
    ] {
        for (exists, status) in [(true, with_object_status), (false, without_object_status)] {
            for kind in ["put", "copy", "parts"] {
                let mut world = with_object();
                world.s3("PUT /b/source", "", "new");
                (!exists).then(|| world.s3("DELETE /b/a", "", ""));
                let (line, headers, body) = match kind {
                    "put" => ("PUT /b/a".into(), "", "new".into()),
                    "copy" => ("PUT /b/a".into(), "x-amz-copy-source: b/source", String::new()),
                    _ => (world.upload(), "", parts(&[1, 2])),
                };
                let answer = world.s3(&line, &format!("{condition}|{headers}"), &body);
                assert_eq!(&answer[9..12], status, "{kind} {condition}");
                assert_eq!(world.s3("GET /b/a", "", "").ends_with("new"), status == "200");
            }
        }
    }
}

#[test]
fn a_deletion_obeys_its_condition() {
    let many = |tag| format!("<Delete><Object><Key>a</Key><ETag>{tag}</ETag></Object></Delete>");
    for (line, condition, body, wanted, left) in [
        ("DELETE /b/a", "if-match: \"0\"", String::new(), " 412 ", 1),
        ("DELETE /b/a", "if-match: TAG", String::new(), " 204 ", 0),
        ("POST /b?delete", "", many("0"), "<Error><Key>a</Key><Code>PreconditionFailed", 1),
        ("POST /b?delete", "", many(TAG), "<Deleted>", 0),
    ] {
        let mut world = with_object();
        assert!(world.s3(line, condition, &body).contains(wanted), "{line} {condition} {body}");
        assert_eq!(world.providers.objects().count(), left);
    }
}

#[test]
fn an_upload_checks_its_parts_and_completes_once() {
    let mut world = with_object();
    let line = world.upload();
    let with_other_tag = parts(&[1]).replace("</Part>", "<ETag>0</ETag></Part>");
    for (body, wanted) in [
        (parts(&[2, 1]), "InvalidPartOrder"),
        (parts(&[1, 3]), "InvalidPart<"),
        (with_other_tag, "InvalidPart<"),
        (parts(&[1, 2]), "-2\"</ETag>"),
    ] {
        assert!(world.s3(&line, "", &body).contains(wanted), "{body}");
    }
    world.s3("PUT /b/a", "", "later");
    assert!(world.s3(&line, "", &parts(&[1, 2])).contains(" 200 "));
    assert!(world.s3("GET /b/a", "", "").ends_with("later"));
}

#[test]
fn dates_follow_the_clock() {
    let mut world = with_object();
    for (line, headers, wanted) in [
        ("HEAD /b/a", "", "Last-Modified: Fri, 01 Jan 2027 00:00:00 GMT"),
        ("GET /b/none", "", "Date: Fri, 01 Jan 2027 00:01:00 GMT"),
        ("GET /b", "", "<LastModified>2027-01-01T00:00:00.000Z<"),
        ("PUT /b/c", "x-amz-copy-source: b/a", "<LastModified>2027-01-01T00:01:00.000Z<"),
        ("GET /b/a?X-Amz-Date=20270101T000000Z&X-Amz-Expires=60", "", " 200 "),
        ("GET /b/a?X-Amz-Date=20270101T000000Z&X-Amz-Expires=59", "", " 403 "),
        ("GET /b/a?Expires=1798761659", "", " 403 "),
    ] {
        let answer = world.s3(line, headers, "");
        assert!(answer.contains(wanted), "{line}: {answer}");
    }
}

#[test]
fn buckets_are_listed_and_a_read_ignores_unknown_parameters() {
    let mut world = with_object();
    assert!(world.s3("GET /b/a?v=3", "", "").ends_with("abc"));
    world.s3("PUT /c", "", "");
    let both = "<Bucket><Name>b</Name></Bucket><Bucket><Name>c</Name></Bucket></Buckets>";
    assert!(world.s3("GET /", "", "").contains(both));
    world.s3("DELETE /c", "", "");
    assert!(!world.s3("GET /", "", "").contains("<Name>c<"));
}

#[test]
fn a_part_of_a_call_that_is_not_simulated_is_refused_by_name() {
    let sized = "<Delete><Object><Key>a</Key><Size>3</Size></Object></Delete>";
    for (line, headers, body, part) in [
        ("GET /b/a?versionId=7", "", "", "the parameter `versionId`"),
        ("GET /b/a?uploadId=7", "", "", "the parameter `uploadId`"),
        ("GET /b?versions", "", "", "the parameter `versions`"),
        ("PUT /b/a?renameObject", "", "", "the parameter `renameObject`"),
        ("GET /b/a", "If-Range: TAG", "", "the header `if-range`"),
        ("PUT /b/a", "If-None-Match: TAG", "", "the header `if-none-match`"),
        ("PUT /b/a", "If-Unmodified-Since: EARLIER", "", "the header `if-unmodified-since`"),
        ("PUT /b/a", "x-amz-write-offset-bytes: 3", "", "the header `x-amz-write-offset-bytes`"),
        ("PUT /b/a", "x-amz-copy-source: b/a?versionId=7", "", "the header `x-amz-copy-source`"),
        ("DELETE /b/a", "x-amz-if-match-size: 4", "", "the header `x-amz-if-match-size`"),
        ("POST /b?delete", "", sized, "the element `Size`"),
        ("POST /b/a?restore", "", "", "the operation `POST?restore`"),
        ("GET /b/a?tagging", "", "", "the read of the changed setting `tagging`"),
    ] {
        let mut world = with_object();
        world.s3("PUT /b/a?tagging", "", "<Tagging/>");
        let answer = world.s3(line, headers, body);
        assert!(answer.contains(" 501 ") && answer.contains(part), "{line}: {answer}");
        assert!(world.providers.refusals().iter().map(|it| &it.part).eq([part]));
        assert!(world.s3("GET /b/a?x-id=GetObject", "", "").ends_with("abc"), "{line}");
    }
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
        ("GET /b?prefix=d/%26&encoding-type=url", "", "", "<Key>d/%26</Key>"),
        ("GET /b/a?response-content-type=a%2Fb", "", "", "content-type: a/b"),
        ("GET /b/a", "Range: bytes=0-0,2-2\r\n", "", " 200 "),
        ("PUT /b/a", "Content-MD5: kAFQmDzST7DWlj99KOF/cg==\r\n", "abc", " 200 "),
        ("PUT /b/a", "Content-MD5: kAFQmDzST7DWlj99KOF/cg==\r\n", "abd", "BadDigest"),
        ("DELETE /b", "", "", "BucketNotEmpty"),
        ("DELETE /b/a", "", "", " 204 "),
        (
            "POST /b?delete",
            "",
            "<Delete><Object><Key>d/&amp;</Key></Object><Object><Key>d/copy</Key></Object></Delete>",
            "<Deleted>",
        ),
        ("GET /b", "", "", "<KeyCount>0<"),
    ] {
        let answer = world.call(&signed("s3", line, headers, body), None);
        assert!(answer.contains(wanted), "{line}: {answer}");
    }
}

#[test]
fn the_parts_of_an_upload_are_joined_in_their_order() {
    let mut world = World::new(Config::default());
    let mut call = |line: &str, body: &str| world.call(&signed("s3", line, "", body), None);
    let begun = call("POST /b/a?uploads", "");
    let id = &begun.split_once("<UploadId>").expect("it has an id").1[..15];
    call(&format!("PUT /b/a?uploadId={id}&partNumber=10"), "second");
    call(&format!("PUT /b/a?uploadId={id}&partNumber=2"), "first ");
    call(&format!("POST /b/a?uploadId={id}"), &parts(&[2, 10]));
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
