using System.IO.Compression;
using System.Text;
using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class ProbeResponseTests
{
    private const string Broken = "net/http: HTTP/1.x transport connection broken: ";

    [Theory]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nabc", "200 OK|ab")]
    [InlineData("HTTP/1.0 200 OK\r\n\r\nabc", "200 OK|abc")]
    [InlineData("HTTP/1.1 200\nX: y\n more\n\nabc", "200|abc")]
    [InlineData("HTTP/1.1 204 None\r\n\r\nabc", "204 None|")]
    [InlineData("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;x=y\r\nab\r\n01\r\nc\r\n0\r\n\r\nd", "200 OK|abc")]
    [InlineData("HTTP/1.1 103 Early\r\nLocation: x\r\n\r\nHTTP/1.1 299 Fine So\r\n\r\nabc", "299 Fine So|abc")]
    public async Task Response_is_read_to_its_end(string text, string expected) =>
        Assert.Equal(expected, await ReadAsync(Encoding.UTF8.GetBytes(text)));

    [Theory]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nabc")]
    [InlineData("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nabc")]
    [InlineData("HTTP/1.1 200 OK\r\nX")]
    public async Task Truncated_response_is_an_error(string text) =>
        await Assert.ThrowsAsync<EndOfStreamException>(() => ReadAsync(Encoding.UTF8.GetBytes(text)));

    [Theory]
    [InlineData("", "EOF")]
    [InlineData("garbage\r\n\r\n", Broken + "malformed HTTP response \"garbage\"")]
    [InlineData("220 mail.test ESMTP\r\n", Broken + "malformed HTTP version \"220\"")]
    [InlineData("HTTP/1.1 99 X\r\n\r\n", Broken + "malformed HTTP status code \"99\"")]
    [InlineData("HTTP/1.1 200 OK\r\nNoColon\r\n\r\n", Broken + "malformed MIME header: missing colon: \"NoColon\"")]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n", Broken + "bad Content-Length \"-1\"")]
    [InlineData("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", "invalid byte in chunk length")]
    public async Task Malformed_response_is_an_error_with_a_reason(string text, string reason) =>
        Assert.Equal(reason, (await Assert.ThrowsAsync<IOException>(() => ReadAsync(Encoding.UTF8.GetBytes(text)))).Message);

    [Theory]
    [InlineData("", "200 OK|packed")]
    [InlineData("gzip", null)]
    public async Task Gzip_response_is_decompressed_unless_the_check_sets_accept_encoding(string accepted, string? expected)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionMode.Compress, leaveOpen: true)) gzip.Write("packed"u8);
        byte[] response = [.. Encoding.UTF8.GetBytes("HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n\r\n"), .. packed.ToArray()];
        Assert.Equal(expected ?? "200 OK|" + Encoding.UTF8.GetString(packed.ToArray()), await ReadAsync(response, accepted));
    }

    [Fact]
    public async Task Endless_headers_are_an_error()
    {
        await using var endless = new Repeating("HTTP/1.1 200 OK\r\n"u8.ToArray(), "X: y\r\n"u8.ToArray());
        IOException ex = await Assert.ThrowsAsync<IOException>(
            () => ProbeResponse.ReadAsync(Request(), endless, CancellationToken.None));
        Assert.Equal("net/http: server response headers exceeded 10485760 bytes; aborted", ex.Message);
    }

    [Fact]
    public async Task Endless_body_yields_the_thread_and_stops_on_cancellation()
    {
        await using var endless = new Repeating([], "x"u8.ToArray());
        using var end = new CancellationTokenSource();
        var tail = new TailBuffer(8);
        Task filling = Task.Run(() => tail.FillAsync(endless, end.Token));
        await Until.True(() => tail.Total > 1 << 20, "a megabyte was read");
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => filling.WaitAsync(Until.Deadline));
        Assert.Equal("xxxxxxxx", tail.ToString());
    }

    private static async Task<string> ReadAsync(byte[] reply, string acceptEncoding = "")
    {
        using var source = new MemoryStream(reply);
        using ProbeResponse response = await ProbeResponse.ReadAsync(Request(acceptEncoding), source, CancellationToken.None);
        var body = new TailBuffer(1000);
        await body.FillAsync(response.Body, CancellationToken.None);
        return $"{response.Status}|{body}";
    }

    private static ProbeRequest Request(string acceptEncoding = "")
    {
        Assert.True(ProbeUrl.TryParse("http://a.test/", out ProbeUrl url, out _));
        return new ProbeRequest("GET", url) { Headers = acceptEncoding.Length == 0 ? [] : [new("Accept-Encoding", acceptEncoding)] };
    }

    /// <summary>A stream that returns a prefix and then repeats another text forever. Reads always complete synchronously.</summary>
    private sealed class Repeating(byte[] start, byte[] rest) : MemoryStream
    {
        private bool _started = start.Length == 0;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (!_started)
            {
                _started = true;
                start.CopyTo(buffer);
                return ValueTask.FromResult(start.Length);
            }

            int length = buffer.Length / rest.Length * rest.Length;
            for (int i = 0; i < length; i += rest.Length) rest.CopyTo(buffer[i..]);
            return ValueTask.FromResult(length);
        }
    }
}
