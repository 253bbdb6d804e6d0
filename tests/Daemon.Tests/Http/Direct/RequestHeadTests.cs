using System.Text;
using Consul.Fast.Daemon.Http.Direct;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Http.Direct;

public sealed class RequestHeadTests
{
    private static readonly Gen<string> s_word = Gen.Char['a', 'z'].Array[1, 12].Select(static letters => new string(letters));

    private static readonly string[] s_starts = ["GET / HTTP/1.1\r\nHost: a\r\n", "PUT ", "", "GET /", ":"];

    [Theory]
    [InlineData("GET /v1/kv/a?raw HTTP/1.1\r\nHost: a\r\n\r\n", "GET", "/v1/kv/a?raw", true, 0)]
    [InlineData("PUT /v1/kv/a HTTP/1.1\r\nhost: [::1]:8500\r\ncontent-length: 5\r\n\r\nhello", "PUT", "/v1/kv/a", true, 5)]
    [InlineData("DELETE /v1/kv/%C3%A4 HTTP/1.1\r\nHost:a\r\nConnection: close\r\n\r\n", "DELETE", "/v1/kv/%C3%A4", false, 0)]
    [InlineData("GET /a HTTP/1.1\r\nHost:  a \t\r\nConnection: Keep-Alive\r\nAccept: */*\r\n\r\n", "GET", "/a", true, 0)]
    [InlineData("PUT /a HTTP/1.1\r\nHost: a\r\n\r\n", "PUT", "/a", true, 0)]
    public void Plain_request_is_read(string text, string method, string target, bool keepsAlive, int bodyLength)
    {
        RequestHead head = Read(text, out HeadKind kind);

        Assert.Equal(HeadKind.Plain, kind);
        Assert.Equal((method, target, keepsAlive, bodyLength), (head.Method, head.Target, head.KeepsAlive, head.BodyLength));
        Assert.Equal(text.Length, head.WholeLength);
    }

    [Theory]
    [InlineData("HEAD / HTTP/1.1\r\nHost: a\r\n\r\n")]
    [InlineData("OPTIONS * HTTP/1.1\r\nHost: a\r\n\r\n")]
    [InlineData("GET / HTTP/1.0\r\nHost: a\r\n\r\n")]
    [InlineData("GET http://a/ HTTP/1.1\r\nHost: a\r\n\r\n")]
    [InlineData("GET /a b HTTP/1.1\r\nHost: a\r\n\r\n")]
    [InlineData("GET /%00 HTTP/1.1\r\nHost: a\r\n\r\n")]
    [InlineData("GET / HTTP/1.1\r\n\r\n")]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n")]
    [InlineData("GET / HTTP/1.1\r\nHost : a\r\n\r\n")]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\n folded\r\n\r\n")]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nX: \u00e4\r\n\r\n")]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nX: a\rb\r\n\r\n")]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nX: a\nb\r\n\r\n")]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\n\r\n")]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\n\r\n")]
    [InlineData("PUT / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n")]
    [InlineData("PUT / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n")]
    [InlineData("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: -1\r\n\r\n")]
    [InlineData("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n")]
    [InlineData("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 131073\r\n\r\n")]
    public void Unusual_or_ambiguous_request_is_classified_as_special(string text)
    {
        Read(text, out HeadKind kind);

        Assert.Equal(HeadKind.Special, kind);
    }

    [Fact]
    public void Headers_are_found_by_name()
    {
        RequestHead head = Read(
            "GET / HTTP/1.1\r\nHost: a\r\nx-consul-token: t 1 \r\nAccept: a\r\nACCEPT: b\r\nEmpty:\r\n\r\n", out _);

        Assert.Equal("t 1", head["X-Consul-Token"]);
        Assert.Equal("a,b", head["Accept"].ToString());
        Assert.Equal(1, head["Empty"].Count);
        Assert.Equal(0, head["Authorization"].Count);
        Assert.Null(head.ContentLength);
    }

    [Fact]
    public void Strings_of_the_previous_request_are_reused_when_equal()
    {
        var head = new RequestHead();
        byte[] first = Encoding.ASCII.GetBytes("GET /a HTTP/1.1\r\nHost: a\r\nX-Consul-Token: one\r\n\r\n");
        byte[] second = Encoding.ASCII.GetBytes("GET /b HTTP/1.1\r\nHost: a\r\nX-Consul-Token: two\r\n\r\n");
        head.Read(first, 0, first.Length);
        string? token = head["X-Consul-Token"];
        head.Read(first, 0, first.Length);
        Assert.Same(token, (string?)head["X-Consul-Token"]);

        head.Read(second, 0, second.Length);

        Assert.Equal("two", head["X-Consul-Token"]);
        Assert.Equal("/b", head.Target);
    }

    [Fact]
    public void Any_plain_request_is_parsed_and_its_prefixes_are_incomplete() =>
        Gen.Select(s_word, Gen.Select(s_word, s_word).Array[0, 20], Gen.Byte.Array[0, 50]).Holds((path, headers, body) =>
        {
            var text = new StringBuilder($"PUT /{path} HTTP/1.1\r\nHost: {path}\r\nContent-Length: {body.Length}\r\n");
            foreach ((string name, string value) in headers) text.Append("x-").Append(name).Append(": ").Append(value).Append("\r\n");
            byte[] bytes = [.. Encoding.ASCII.GetBytes(text.Append("\r\n").ToString()), .. body];
            var head = new RequestHead();

            Assert.Equal(HeadKind.Plain, head.Read(bytes, 0, bytes.Length));
            Assert.Equal(bytes.Length, head.WholeLength);
            foreach ((string name, string value) in headers) Assert.Contains(value, head["X-" + name].ToArray());
            for (int end = 0; end < head.Length; end++) Assert.Equal(HeadKind.Incomplete, new RequestHead().Read(bytes, 0, end));
        });

    [Fact]
    public void Any_bytes_are_read_without_failing() =>
        Gen.Select(Gen.Int[0, s_starts.Length - 1], Gen.Frequency((3, Gen.Byte), (1, Gen.Char["\r\n: "].Select(static c => (byte)c))).Array[0, 60])
            .Holds((start, rest) =>
            {
                byte[] bytes = [.. Encoding.ASCII.GetBytes(s_starts[start]), .. rest, .. "\r\n\r\n"u8];
                Assert.NotEqual(HeadKind.Incomplete, new RequestHead().Read(bytes, 0, bytes.Length));
            }, rounds: 2000);

    private static RequestHead Read(string text, out HeadKind kind)
    {
        var head = new RequestHead();
        byte[] bytes = Encoding.Latin1.GetBytes("rest" + text);
        kind = head.Read(bytes, 4, bytes.Length);
        return head;
    }
}
