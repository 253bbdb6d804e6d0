using System.Globalization;
using System.IO.Compression;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>An HTTP response whose headers have been read, but whose body has not.</summary>
internal sealed class ProbeResponse : IDisposable
{
    private const string Broken = "net/http: HTTP/1.x transport connection broken: ";
    private const long HeadBytesMax = 10 << 20;
    private const int InformationalMax = 5;
    private const int SwitchingProtocols = 101;

    private readonly ResponseInput _input;

    private ProbeResponse(ResponseInput input) => _input = input;

    public int Code { get; private set; }

    /// <summary>The status code and reason phrase, as sent by the server.</summary>
    public string Status { get; private set; } = "";

    /// <summary>The Location header; empty if absent.</summary>
    public string Location { get; private set; } = "";

    /// <summary>The Cache-Control header; empty if absent.</summary>
    public string CacheControl { get; private set; } = "";

    /// <summary>The Content-Type header; empty if absent.</summary>
    public string ContentType { get; private set; } = "";

    /// <summary>The body. It is decompressed if it is gzipped and the operator did not set Accept-Encoding.</summary>
    public Stream Body { get; private set; } = Stream.Null;

    /// <summary>Reads the status line and headers. Throws <see cref="IOException"/> if the response is not valid HTTP.</summary>
    public static async Task<ProbeResponse> ReadAsync(ProbeRequest request, Stream source, CancellationToken cancellation)
    {
        var response = new ProbeResponse(new ResponseInput(source));
        try
        {
            for (int i = 0; i <= InformationalMax; i++)
            {
                await response.ReadHeadAsync(request, cancellation).ConfigureAwait(false);
                if (response.Code >= 200 || response.Code == SwitchingProtocols) return response;
            }

            throw new IOException(Broken + "net/http: too many 1xx informational responses");
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        Body.Dispose();
        _input.Dispose();
    }

    private async Task ReadHeadAsync(ProbeRequest request, CancellationToken cancellation)
    {
        string line = await _input.ReadLineAsync(cancellation).ConfigureAwait(false) ?? throw new IOException("EOF");
        ReadStatus(line);
        Location = CacheControl = ContentType = "";
        long? length = null;
        bool isChunked = false, isPacked = false;
        while (true)
        {
            line = await _input.ReadLineAsync(cancellation).ConfigureAwait(false) ?? throw new EndOfStreamException();
            if (line.Length == 0) break;
            if (_input.Consumed > HeadBytesMax)
            {
                throw new IOException($"net/http: server response headers exceeded {HeadBytesMax} bytes; aborted");
            }

            // Skip the continuation lines of a folded header.
            if (line[0] is ' ' or '\t') continue;
            int colon = line.IndexOf(':', StringComparison.Ordinal);
            if (colon < 0) throw new IOException($"{Broken}malformed MIME header: missing colon: {GoText.Quote(line)}");
            string value = line[(colon + 1)..].Trim();
            switch (line[..colon].TrimEnd().ToLowerInvariant())
            {
                case "location": Location = value; break;
                case "cache-control": CacheControl = value; break;
                case "content-type": ContentType = value; break;
                case "content-length": length = ParseLength(value); break;
                case "transfer-encoding": isChunked = IsChunked(value); break;
                case "content-encoding": isPacked = value.Equals("gzip", StringComparison.OrdinalIgnoreCase); break;
            }
        }

        bool isEmpty = request.Method == "HEAD" || Code is (< 200 and not SwitchingProtocols) or 204 or 304 || (length == 0 && !isChunked);
        if (isEmpty) return;
        var body = new ResponseBody(_input, isChunked ? null : length, isChunked);
        Body = isPacked && request.AcceptsGzip ? new GZipStream(body, CompressionMode.Decompress) : body;
    }

    private void ReadStatus(string line)
    {
        int space = line.IndexOf(' ', StringComparison.Ordinal);
        if (space < 0) throw new IOException($"{Broken}malformed HTTP response {GoText.Quote(line)}");
        if (!line.StartsWith("HTTP/", StringComparison.Ordinal))
        {
            throw new IOException($"{Broken}malformed HTTP version {GoText.Quote(line[..space])}");
        }

        Status = line[space..].TrimStart(' ');
        string code = Status.Split(' ', 2)[0];
        if (code.Length != 3 || !int.TryParse(code, NumberStyles.None, CultureInfo.InvariantCulture, out int number))
        {
            throw new IOException($"{Broken}malformed HTTP status code {GoText.Quote(code)}");
        }

        Code = number;
    }

    private static long ParseLength(string value) =>
        long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out long length)
            ? length : throw new IOException($"{Broken}bad Content-Length {GoText.Quote(value)}");

    private static bool IsChunked(string value) => value.Equals("chunked", StringComparison.OrdinalIgnoreCase)
        ? true : throw new IOException($"{Broken}unsupported transfer encoding: {GoText.Quote(value)}");
}
