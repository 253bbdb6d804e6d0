using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>
/// An HTTP client for one agent, over TCP, TLS or a Unix socket. Errors are returned in the <see cref="Reply"/>, worded as in Consul's Go
/// client. Requests are never retried.
/// </summary>
internal sealed class ConsulClient : IDisposable
{
    private const string HandshakeTimeout = "net/http: TLS handshake timeout";

    /// <summary>Longer than an agent waits for a leader election before it fails an RPC.</summary>
    private static readonly TimeSpan TimeoutWhenInterrupted = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http;
    private readonly AgentAddress _address;
    private readonly ClientTls _tls;
    private readonly string _token;

    private ConsulClient(ClientSettings settings, SocketsHttpHandler handler, AgentAddress address, ClientTls tls, string token)
    {
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        Settings = settings;
        _address = address;
        _tls = tls;
        _token = token;
    }

    /// <summary>
    /// Set by commands that catch signals to clean up. Once this token is cancelled, requests without their own cancellation token time
    /// out, so that a hung agent cannot prevent the command from exiting.
    /// </summary>
    public CancellationToken Interrupted { get; set; }

    /// <summary>Receives each warning header of the responses to <see cref="SendAsync"/>; null to ignore them.</summary>
    public Action<string>? Warned { get; set; }

    public ClientSettings Settings { get; }

    public AgentAddress Address => _address;

    /// <summary>The ACL token, from whichever flag, variable or file takes precedence.</summary>
    public string Token => _token;

    /// <summary>Whether the settings name a token file that holds no token.</summary>
    public bool HasEmptyTokenFile { get; private init; }

    public bool UsesTls => _address.Scheme == "https";

    /// <summary>The client certificate; null if there is none, or if the connection has no TLS.</summary>
    public X509Certificate2? Certificate => UsesTls ? _tls.Options.ClientCertificateContext?.TargetCertificate : null;

    /// <summary>How far the agent's clock was ahead of this host's in the last response to <see cref="SendAsync"/>, to a second.</summary>
    public TimeSpan ClockAhead { get; private set; }

    /// <summary>Creates a client without connecting. Returns false and an error message if the settings are invalid.</summary>
    public static bool TryCreate(ClientSettings settings, out ConsulClient? client, out string error)
    {
        client = null;
        if (settings.Partition is not ("" or "default"))
        {
            error = $"CONSUL_PARTITION={settings.Partition}: {Unsupported.Partitions}";
            return false;
        }

        if (!ClientTls.TryLoad(settings, out ClientTls tls, out error)
            || !AgentAddress.TryRead(settings, out AgentAddress address, out error)
            || !TryReadToken(settings, out string token, out bool isFileEmpty, out error))
        {
            return false;
        }

        bool ownHandshake = address.Scheme == "https" && tls.HasOwnName;
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            ResponseHeaderEncodingSelector = static (_, _) => Encoding.UTF8,
            SslOptions = tls.Options,
            ConnectTimeout = address.Scheme == "https" ? settings.SecureConnectTimeout : Timeout.InfiniteTimeSpan,
            // Bypass the proxy for a custom TLS handshake, which would terminate at the proxy, and for Unix sockets.
            UseProxy = settings.UseProxy && !ownHandshake && address.SocketPath is null,
            Proxy = new EnvironmentProxy(),
            ConnectCallback = async (call, cancellation) =>
            {
                Stream stream = address.SocketPath is { } path
                    ? await ConnectAsync(path, cancellation)
                    : await ConnectAsync(address.Dialled(call.DnsEndPoint.Host, call.DnsEndPoint.Port), source: null, cancellation);
                return ownHandshake ? await tls.HandshakeAsync(stream, cancellation) : stream;
            },
        };
        if (ownHandshake) address = address with { InnerScheme = "http" };
        client = new ConsulClient(settings, handler, address, tls, token) { HasEmptyTokenFile = isFileEmpty };
        return true;
    }

    /// <param name="path">An escaped path: <c>/v1/…</c>.</param>
    /// <exception cref="OperationCanceledException">The request was cancelled.</exception>
    public Task<Reply> GetAsync(string path, QueryText? query = null, CancellationToken cancellation = default) =>
        SendAsync(HttpMethod.Get, path, query, cancellation: cancellation);

    public Task<Reply> PutAsync(string path, QueryText? query = null, HttpContent? body = null) =>
        SendAsync(HttpMethod.Put, path, query, body);

    public Task<Reply> DeleteAsync(string path, QueryText query) => SendAsync(HttpMethod.Delete, path, query);

    public async Task<Reply> SendAsync(
        HttpMethod method, string path, QueryText? query, HttpContent? body = null, CancellationToken cancellation = default)
    {
        using HttpRequestMessage request = Request(method, path, query ?? new QueryText(), body);
        using var timeout = new CancellationTokenSource();
        using CancellationTokenRegistration interrupt = Interrupted.Register(() => timeout.CancelAfter(TimeoutWhenInterrupted));
        CancellationToken end = cancellation.CanBeCanceled ? cancellation : timeout.Token;
        try
        {
            using HttpResponseMessage response = await ExchangeAsync(request, HttpCompletionOption.ResponseContentRead, end);
            byte[] reply = await ReadBodyAsync(response, end);
            _ = ulong.TryParse(GetHeader(response, "X-Consul-Index"), out ulong index);
            _ = ulong.TryParse(GetHeader(response, HistoryPosition.IndexHeader), out ulong atIndex);
            ReportWarnings(response);
            if (response.Headers.Date is { } date) ClockAhead = TimeSpan.FromSeconds((long)(date - DateTimeOffset.UtcNow).TotalSeconds);
            response.Headers.TryGetValues(RulesReview.Header, out IEnumerable<string>? rulesWarnings);
            return Reply.CreateResponse(
                (int)response.StatusCode, reply, index, GetHeader(response, "X-Consul-ContentHash"),
                GetHeader(response, "X-Consul-Default-Acl-Policy"), rulesWarnings,
                isFilteredByAcls: GetHeader(response, "X-Consul-Results-Filtered-By-ACLs") == "true", isAnonymous: _token.Length == 0,
                atIndex);
        }
        catch (HttpRequestException ex)
        {
            return Reply.Unreachable(Describe(request, Reason(ex)));
        }
        catch (OperationCanceledException) when (!cancellation.CanBeCanceled)
        {
            return Reply.Unreachable(Describe(request, "interrupted, and the agent is not responding"));
        }
    }

    /// <summary>
    /// Streams a 200 response to <paramref name="consume"/>. Any other status is returned as an error. Exceptions from
    /// <paramref name="consume"/> propagate to the caller.
    /// </summary>
    public async Task<Reply> StreamAsync(
        string path, QueryText query, Func<HttpResponseMessage, Task> consume, CancellationToken cancellation = default)
    {
        using HttpRequestMessage request = Request(HttpMethod.Get, path, query, null);
        try
        {
            using HttpResponseMessage response = await ExchangeAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
            int status = (int)response.StatusCode;
            if (status != 200) return Reply.CreateResponse(status, await ReadBodyAsync(response, cancellation));
            await consume(response);
            return Reply.CreateResponse(200, []);
        }
        catch (HttpRequestException ex)
        {
            return Reply.Unreachable(Describe(request, Reason(ex)));
        }
    }

    /// <summary>Opens a raw connection, owned by the caller, for sending <see cref="RequestBytes"/>. Proxies are not used.</summary>
    /// <param name="source">The local address of a TCP connection; null lets the OS choose.</param>
    /// <exception cref="IOException">The connection failed. The message is suitable for the user.</exception>
    public async Task<Stream> OpenAsync(IPAddress? source, CancellationToken cancellation)
    {
        Uri uri = _address.GetUri("/");
        (string host, string port) = _address.Dialled(uri.Host, uri.Port);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Settings.SecureConnectTimeout);
        try
        {
            Stream stream = _address.SocketPath is { } path
                ? await ConnectAsync(path, cancellation)
                : await ConnectAsync((host, port), source, cancellation);
            if (_address.Scheme != "https") return stream;
            if (!_tls.HasOwnName) _tls.Options.TargetHost = host;
            return await _tls.HandshakeAsync(stream, limit.Token);
        }
        catch (OperationCanceledException late) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException(HandshakeTimeout, late);
        }
        catch (Exception ex) when (ex is SocketException or DialException or AuthenticationException)
        {
            throw new IOException(Reason(new HttpRequestException(ex.Message, ex)), ex);
        }
    }

    /// <summary>Encodes a request in HTTP/1.1 wire format.</summary>
    public byte[] RequestBytes(HttpMethod method, string path, QueryText query, byte[]? body = null)
    {
        using HttpRequestMessage request = Request(method, path, query, null);
        var head = new StringBuilder($"{method} {request.RequestUri!.PathAndQuery} HTTP/1.1\r\nHost: {request.RequestUri.Authority}\r\n");
        foreach ((string name, IEnumerable<string> values) in request.Headers) head.Append($"{name}: {string.Join(", ", values)}\r\n");
        if (body is not null) head.Append(CultureInfo.InvariantCulture, $"Content-Length: {body.Length}\r\n");
        return [.. Encoding.ASCII.GetBytes(head.Append("\r\n").ToString()), .. body ?? []];
    }

    public void Dispose() => _http.Dispose();

    private async Task<HttpResponseMessage> ExchangeAsync(HttpRequestMessage request, HttpCompletionOption until, CancellationToken end)
    {
        try
        {
            return await _http.SendAsync(request, until, end);
        }
        catch (OperationCanceledException late) when (late.InnerException is TimeoutException)
        {
            throw new HttpRequestException(HandshakeTimeout);
        }
        catch (SocketException)
        {
            // HttpClient does not wrap the error if a new connection is reset before it has read the peer's address.
            throw new HttpRequestException(Dialer.Describe(SocketError.ConnectionReset));
        }
    }

    private HttpRequestMessage Request(HttpMethod method, string path, QueryText query, HttpContent? body)
    {
        query.AddIf(Settings.Datacenter.Length > 0, "dc", Settings.Datacenter);
        query.AddIf(Settings.Namespace.Length > 0, "ns", Settings.Namespace);
        var request = new HttpRequestMessage(method, _address.GetUri($"{path}{query}")) { Content = body };
        if (_token.Length > 0) request.Headers.TryAddWithoutValidation("X-Consul-Token", _token);
        if (Settings.BasicAuth.Length > 0)
        {
            string pair = Settings.BasicAuth.Contains(':', StringComparison.Ordinal) ? Settings.BasicAuth : Settings.BasicAuth + ":";
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(pair)));
        }

        return request;
    }

    private void ReportWarnings(HttpResponseMessage response)
    {
        if (!response.Headers.TryGetValues(HttpExchange.WarningHeader, out IEnumerable<string>? warnings)) return;
        foreach (string warning in warnings) Warned?.Invoke(warning);
    }

    private static string GetHeader(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out IEnumerable<string>? values) ? values.First() : "";

    private string Describe(HttpRequestMessage request, string reason)
    {
        string verb = request.Method.Method[..1] + request.Method.Method[1..].ToLowerInvariant();
        return $"{verb} \"{_address.Show(request.RequestUri!.PathAndQuery)}\": {reason}";
    }

    private string Reason(HttpRequestException ex) => (ex.HttpRequestError, ex.InnerException, ex.GetBaseException()) switch
    {
        _ when MayBeRejectedByAgent(ex) && _tls.DescribeInvalidCertificate() is { } invalid =>
            $"tls: the agent closed the connection, and {invalid}",
        // With TLS 1.3, a rejected client certificate shows up as a closed connection.
        (HttpRequestError.ResponseEnded, _, _) when _address.Scheme == "https" =>
            "EOF (the agent may require a client certificate, or reject this one; set -client-cert and -client-key)",
        (HttpRequestError.ResponseEnded, _, _) => "EOF",
        (HttpRequestError.InvalidResponse, _, _) => "malformed HTTP response; does this port speak HTTP?",
        (_, DialException dial, _) => dial.Message + Settings.AddressHint,
        (_, SocketException socket, _) when _address.SocketPath is { } path => GoErrors.Dial("unix", path, socket) + Settings.AddressHint,
        _ when _tls.Rejection is { } rejection => rejection,
        (_, AuthenticationException, _) => "tls: handshake failed; the port does not use TLS, or the client certificate is not accepted",
        (_, _, SocketException socket) => GoErrors.Socket(socket),
        (_, _, { } cause) => cause.Message,
    };

    /// <summary>A rejected client certificate causes an alert, a closed connection or a reset, by TLS version and timing.</summary>
    private bool MayBeRejectedByAgent(HttpRequestException ex) => UsesTls && _tls.Rejection is null
        && ex.InnerException is AuthenticationException or (IOException and not DialException);

    private static bool TryReadToken(ClientSettings settings, out string token, out bool isFileEmpty, out string error)
    {
        (token, isFileEmpty, error) = (settings.Token, false, "");
        string source = "the ACL token";
        if (settings.TokenFile.Length > 0)
        {
            try
            {
                string content = TextFile.Read(settings.TokenFile).Trim();
                isFileEmpty = content.Length == 0;
                if (!isFileEmpty) (token, source) = (content, $"the token in {settings.TokenFile}");
            }
            catch (Exception ex) when (GoErrors.IsFileError(ex))
            {
                error = "Error loading token file: " + GoErrors.File("open", settings.TokenFile, ex);
                return false;
            }
        }

        // Such a character is not valid in an HTTP header or in a token.
        int wrong = token.AsSpan().IndexOfAnyExceptInRange(' ', '~');
        if (wrong >= 0) error = $"{source} has {GoText.QuoteRune(token[wrong])} at position {wrong + 1}, which is not valid in a token";
        return wrong < 0;
    }

    private static async ValueTask<Stream> ConnectAsync(
        (string Host, string Port) target, IPAddress? source, CancellationToken cancellation)
    {
        if (!ushort.TryParse(target.Port, out ushort port)) throw new DialException($"dial tcp: address {target.Port}: invalid port");
        if (source is null) return new NetworkStream(await Dialer.ConnectAsync(target.Host, port, cancellation), ownsSocket: true);
        IReadOnlyList<IPAddress> all =
            target.Host.Length == 0 ? [IPAddress.Loopback] : await Dialer.ResolveAsync(target.Host, cancellation);
        IPAddress address = all.FirstOrDefault(each => each.AddressFamily == source.AddressFamily)
            ?? throw new DialException($"dial tcp: {target.Host} has no address of the same IP version as {source}");
        ITcpSocket socket = await SystemNetwork.Instance.ConnectAsync(new IPEndPoint(address, port), source, cancellation);
        return new NetworkStream(socket.Native!, ownsSocket: true);
    }

    private static async ValueTask<Stream> ConnectAsync(string path, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Reads the response body. For an ACL denial, appends the missing permission if the agent reports it.</summary>
    private static async Task<byte[]> ReadBodyAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        byte[] body = await response.Content.ReadAsByteArrayAsync(cancellation);
        return GetHeader(response, Denial.Header) is { Length: > 0 } reason ? [.. body, .. Encoding.UTF8.GetBytes(": " + reason)] : body;
    }
}
