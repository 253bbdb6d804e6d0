using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Consul.Fast.Daemon.Http.Direct;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// An HTTP request and its response. Reused for later requests, including those of other connections, so it is valid only while its handler
/// runs. Not thread safe. Anything that a simple request does not need is allocated on demand.
/// </summary>
internal sealed partial class HttpExchange
{
    /// <summary>The target of a server-wide OPTIONS request.</summary>
    private const string AnyPath = "*";

    private readonly QueryParameters _query = new();
    private readonly PooledBuffer _body = new();

    private IFeatureCollection _features = null!;
    private IHttpRequestFeature _request = null!;
    private IHttpResponseFeature _response = null!;
    private IHttpResponseBodyFeature _responseBody = null!;
    private HttpOptions _options = null!;
    private Route? _route;

    // Set only if Kestrel serves the request over HTTP/1.
    private Http1Reader? _http1;
    private CancellationTokenSource? _aborted;

    // The raw request target, followed by the bounds of its path.
    private string _target = "";
    private RejectionWriter? _rejections;
    private int _pathStart;
    private int _pathEnd;

    // Set only if the path needed decoding: the decoded bytes, and the same bytes as a Latin-1 string.
    private byte[]? _decoded;
    private string? _decodedLatin1;

    // The argument bytes of a path that needed no decoding; rented from the array pool.
    private byte[]? _argumentBytes;

    public string Method => _request.Method;

    /// <summary>The scheme and the host that the client has addressed. The client chooses the host.</summary>
    public string Origin => $"{_request.Scheme}://{_request.Headers.Host}";

    /// <summary>The request headers.</summary>
    public IHeaderDictionary RequestHeaders => _request.Headers;

    /// <summary>The response headers.</summary>
    public IHeaderDictionary Headers => _response.Headers;

    public HttpOptions Options => _options;

    /// <summary>The audit event, to which a handler that makes no RPC adds the objects in the body. Null if not audited.</summary>
    public AuditEvent? Audit { get; set; }

    /// <summary>The target as sent, for logs.</summary>
    public string RawTarget => _target;

    /// <summary>The decoded path.</summary>
    public string Path => _decoded is null ? _target[_pathStart.._pathEnd] : Encoding.UTF8.GetString(_decoded);

    /// <summary>The decoded path after the route's prefix; empty for an exact route.</summary>
    public string Argument => _decoded is null
        ? RecentStrings.Get(_target.AsSpan(ArgumentStart.._pathEnd))
        : Encoding.UTF8.GetString(_decoded.AsSpan(_route!.Pattern.Length));

    /// <summary>The decoded path after the route's prefix, as raw bytes.</summary>
    public ReadOnlyMemory<byte> ArgumentBytes
    {
        get
        {
            if (_decoded is not null) return _decoded.AsMemory(_route!.Pattern.Length);
            int length = _pathEnd - ArgumentStart;
            if (length == 0) return default;
            if (_argumentBytes is null)
            {
                _argumentBytes = ArrayPool<byte>.Shared.Rent(length);
                Encoding.ASCII.GetBytes(_target.AsSpan(ArgumentStart, length), _argumentBytes);
            }

            return _argumentBytes.AsMemory(0, length);
        }
    }

    /// <summary>Whether the path after the route's prefix is empty.</summary>
    public bool ArgumentIsEmpty => (_decoded is null ? _pathEnd - _pathStart : _decoded.Length) == _route!.Pattern.Length;

    public QueryParameters Query => _query;

    /// <summary>
    /// Canceled when the client disconnects or closes its sending side, like a request's context in Go; a response is still sent.
    /// Accessing it allocates, so only handlers that block use it.
    /// </summary>
    public CancellationToken Aborted => _http1 is null
        ? RequestAborted
        : (_aborted ??= CancellationTokenSource.CreateLinkedTokenSource(RequestAborted, _http1.Ended)).Token;

    /// <summary>
    /// Canceled when the response can no longer be delivered. For work that must finish for a client that has closed its sending side. A
    /// disconnect may go unnoticed until the next write.
    /// </summary>
    public CancellationToken ConnectionLost => _features.Get<DirectExchange>()?.ConnectionLost ?? RequestAborted;

    /// <summary>Address of the client, or <c>@</c> for a Unix socket.</summary>
    public string RemoteIp => RemoteAddress is { } address ? address.ToString() : "@";

    /// <summary>Null for a Unix socket.</summary>
    public IPAddress? RemoteAddress
    {
        get
        {
            IPAddress? address = _features.Get<IHttpConnectionFeature>()?.RemoteIpAddress;
            return address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;
        }
    }

    /// <summary>The client as <c>ip:port</c>, for logs.</summary>
    public string RemoteEndPoint => RemoteAddress is { } address
        ? new IPEndPoint(address, _features.Get<IHttpConnectionFeature>()!.RemotePort).ToString()
        : "@";

    /// <summary>The declared body length; null if the body is chunked or absent.</summary>
    public long? ContentLength => _request.Headers.ContentLength;

    public PipeReader BodyReader => _features.Get<IRequestBodyPipeFeature>()!.Reader;

    public Stream BodyStream => _request.Body;

    private CancellationToken RequestAborted => _features.Get<IHttpRequestLifetimeFeature>()!.RequestAborted;

    private int ArgumentStart => _pathStart + _route!.Pattern.Length;

    private ReadOnlySpan<char> PathChars => _decodedLatin1 ?? _target.AsSpan(_pathStart, _pathEnd - _pathStart);

    /// <summary>Responds 400 with the message if the path after the route's prefix is empty. Returns false in that case.</summary>
    public bool RequireArgument(string message)
    {
        if (!ArgumentIsEmpty) return true;
        Text(StatusCodes.Status400BadRequest, message);
        return false;
    }

    /// <summary>Like <see cref="RequireArgument"/>, for routes whose message is a <see cref="BadRequest"/> reason.</summary>
    public bool RequireArgumentOrBadRequest(string reason)
    {
        if (!ArgumentIsEmpty) return true;
        BadRequest(reason);
        return false;
    }

    /// <summary>Begins the connection's next request.</summary>
    internal void Begin(IFeatureCollection features, HttpOptions options, WatchLimiter watches)
    {
        if (!ReferenceEquals(_features, features))
        {
            _features = features;
            _request = features.Get<IHttpRequestFeature>()!;
            _response = features.Get<IHttpResponseFeature>()!;
            _responseBody = features.Get<IHttpResponseBodyFeature>()!;
            _rejections = features.Get<RejectionWriter>();
            _http1 = features.Get<Http1Reader>();
            _https = features.Get<HttpsConnection>();
        }

        _https?.BeginRequest();
        _http1?.BeginRequest(_request.Headers);
        if (_rejections is not null) _rejections.IsResponding = true;
        (_options, _watches) = (options, watches);
        _target = _request.RawTarget;
        FindPath();
    }

    /// <summary>Resets the exchange and releases its buffers, because the connection may stay idle for hours.</summary>
    internal void End()
    {
        EndWork();
        _watchPermit.Release();
        _query.Clear();
        _body.Clear();
        RequestBody = default;
        if (_argumentBytes is not null) ArrayPool<byte>.Shared.Return(_argumentBytes);
        _argumentBytes = null;
        _decoded = null;
        _decodedLatin1 = null;
        _route = null;
        Warning = null;
        _target = "";
        if (_rejections is not null) _rejections.IsResponding = false;
        _http1?.EndRequest();
        _https?.EndRequest();
        _aborted?.Dispose();
        _aborted = null;
        ResetResponse();
        ResetParking();
    }

    private void FindPath()
    {
        _pathStart = 0;
        if (!_target.StartsWith('/'))
        {
            // Absolute form: scheme, authority, path.
            int authority = _target.IndexOf("://", StringComparison.Ordinal);
            int slash = authority < 0 ? -1 : _target.IndexOf('/', authority + 3);
            if (slash < 0 && _target != AnyPath) _target = "/";
            _pathStart = Math.Max(slash, 0);
        }

        int question = _target.IndexOf('?', _pathStart);
        _pathEnd = question < 0 ? _target.Length : question;
    }
}
