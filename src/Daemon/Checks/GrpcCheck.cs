using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Text;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// Probes a server with the gRPC health checking protocol, and passes if the server replies SERVING. The request and response have one
/// field each, so this class encodes and decodes them directly.
/// </summary>
internal sealed class GrpcCheck : PeriodicCheck
{
    private const int PrefixBytes = 5;
    private const int MessageBytesMax = 4 << 20;
    private const byte TextField = 0x0a;
    private const byte NumberField = 0x08;
    private const int Serving = 1;

    private const string Unavailable =
        "rpc error: code = Unavailable desc = all SubConns are in TransientFailure, latest connection error: ";

    private static readonly string[] Statuses = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"];

    private readonly string _target;
    private readonly byte[] _request;

    public GrpcCheck(CheckEnvironment environment, CheckType type)
        : base(environment, type, TimeSpan.FromSeconds(10))
    {
        int slash = Target.IndexOf('/', StringComparison.Ordinal);
        _target = slash < 0 ? Target : Target[..slash];
        _request = EncodeRequest(slash < 0 ? "" : Target[(slash + 1)..]);
    }

    /// <summary>The service's address, or the address of the proxy that exposes the check.</summary>
    private string Target => Type.ProxyGrpc.Length > 0 ? Type.ProxyGrpc : Type.Grpc;

    private ProbeTls? Tls => Type.GrpcUseTls ? Environment.Tls.Create(Type, SslApplicationProtocol.Http2) : null;

    protected override async Task ProbeAsync(Deadline deadline)
    {
        string? problem;
        try
        {
            using Connection connection = await ConnectAsync(deadline).ConfigureAwait(false);
            problem = await CallAsync(connection, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            problem = deadline.IsOver ? "rpc error: code = DeadlineExceeded desc = context deadline exceeded" : Unavailable + error switch
            {
                HandshakeException => $"connection error: desc = \"transport: authentication handshake failed: {error.Message}\"",
                DialException => $"connection error: desc = \"transport: Error while dialing {error.Message}\"",
                _ => "connection closed",
            };
        }

        if (problem is null) Publish(CheckStatus.Passing, $"gRPC check {Target}: success");
        else Publish(CheckStatus.Critical, problem);
    }

    private Task<Connection> ConnectAsync(Deadline deadline)
    {
        if (!Dialer.TrySplit(_target, out string host, out int port, out string error)) throw new DialException(error);
        // Like Consul's gRPC library, tunnel through the HTTPS proxy whether or not the check uses TLS.
        var route = new Route(host, port, Environment.Proxies.For("https", host, port), IsTunnel: true, Tls, Environment.Addresses);
        return Connection.OpenAsync(route, deadline);
    }

    private async Task<string?> CallAsync(Connection connection, CancellationToken deadline)
    {
        // Use a dedicated handler, because each run must verify that a new connection can be established.
        using var client = new HttpMessageInvoker(new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectCallback = (_, _) => ValueTask.FromResult(connection.Stream),
        });
        string url = $"{(Tls is null ? "http" : "https")}://check/grpc.health.v1.Health/Check";
        using var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(_request),
        };
        request.Headers.Host = Tls?.ServerName is { Length: > 0 } name ? name : _target;
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        request.Headers.TE.Add(new TransferCodingWithQualityHeaderValue("trailers"));
        using HttpResponseMessage response = await client.SendAsync(request, deadline).ConfigureAwait(false);
        (byte[] message, long length) = await ReadMessageAsync(response, deadline).ConfigureAwait(false);
        if (length > MessageBytesMax)
        {
            return $"rpc error: code = ResourceExhausted desc = grpc: received message larger than max ({length} vs. {MessageBytesMax})";
        }

        string code = Trailer(response, "grpc-status");
        if (code == "0") return DecodeStatus(message);
        return code.Length == 0
            ? $"rpc error: code = Unknown desc = unexpected HTTP status code received from server: {(int)response.StatusCode}"
            : $"rpc error: code = {CodeName(code)} desc = {Uri.UnescapeDataString(Trailer(response, "grpc-message"))}";
    }

    /// <summary>
    /// Returns the first bytes of the response, which contain the status, and its total length. Stops reading once the size limit is
    /// exceeded.
    /// </summary>
    private static async Task<(byte[] Start, long Length)> ReadMessageAsync(HttpResponseMessage response, CancellationToken deadline)
    {
        using Stream body = await response.Content.ReadAsStreamAsync(deadline).ConfigureAwait(false);
        var start = new byte[PrefixBytes + 2];
        long length = await body.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, deadline).ConfigureAwait(false);
        var rest = new byte[1024];
        int read;
        while (length <= MessageBytesMax && (read = await body.ReadAsync(rest, deadline).ConfigureAwait(false)) > 0) length += read;
        return (start, length);
    }

    private string? DecodeStatus(byte[] message)
    {
        // In protobuf, an absent field is zero.
        int status = message[PrefixBytes] == NumberField ? message[PrefixBytes + 1] : 0;
        if (status == Serving) return null;
        string name = status < Statuses.Length ? Statuses[status] : $"{status}";
        return $"gRPC {Target} serving status: {name}";
    }

    private static byte[] EncodeRequest(string service)
    {
        byte[] name = Encoding.UTF8.GetBytes(service);
        var message = new List<byte>();
        if (name.Length > 0)
        {
            message.Add(TextField);
            int length = name.Length;
            for (; length >= 0x80; length >>= 7) message.Add((byte)(length | 0x80));
            message.Add((byte)length);
            message.AddRange(name);
        }

        var framed = new byte[PrefixBytes + message.Count];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), message.Count);
        message.CopyTo(framed, PrefixBytes);
        return framed;
    }

    /// <summary>Returns a trailer. An error response without a body carries its trailers in the headers.</summary>
    private static string Trailer(HttpResponseMessage response, string name)
    {
        if (response.TrailingHeaders.TryGetValues(name, out IEnumerable<string>? values)) return values.First();
        return response.Headers.TryGetValues(name, out values) ? values.First() : "";
    }

    private static string CodeName(string code) => code switch
    {
        "1" => "Canceled",
        "2" => "Unknown",
        "3" => "InvalidArgument",
        "4" => "DeadlineExceeded",
        "5" => "NotFound",
        "7" => "PermissionDenied",
        "8" => "ResourceExhausted",
        "12" => "Unimplemented",
        "13" => "Internal",
        "14" => "Unavailable",
        "16" => "Unauthenticated",
        _ => $"Code({code})",
    };
}
