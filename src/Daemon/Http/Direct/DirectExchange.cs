using System.Buffers;
using System.Collections;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>The HTTP features of a directly served request, so that handlers see the same interface as with Kestrel.</summary>
/// <remarks>Serves one session at a time.</remarks>
internal sealed class DirectExchange
    : IFeatureCollection, IHostContextContainer<HttpExchange>, IHttpRequestFeature, IHttpResponseFeature, IHttpResponseBodyFeature,
    IHttpRequestLifetimeFeature, IHttpConnectionFeature, IRequestBodyPipeFeature
{
    private readonly ResponseHead _response = new();
    private DirectSession _session = null!;
    private ReadOnlySequence<byte> _bodyBytes;
    private PipeReader? _body;
    private Stream? _bodyStream;
    private Stream? _responseStream;

    public RequestHead Request { get; } = new();

    /// <summary>Whether the response has started.</summary>
    public bool HasStarted { get; private set; }

    public HttpExchange? HostContext { get; set; }

    /// <inheritdoc cref="HttpExchange.ConnectionLost"/>
    public CancellationToken ConnectionLost => _session.Output.Aborted;

    bool IFeatureCollection.IsReadOnly => true;

    int IFeatureCollection.Revision => 0;

    string IHttpRequestFeature.Protocol { get => "HTTP/1.1"; set => throw Fixed(); }

    string IHttpRequestFeature.Scheme { get => _session.Connection.Scheme; set => throw Fixed(); }

    string IHttpRequestFeature.Method { get => Request.Method; set => throw Fixed(); }

    string IHttpRequestFeature.PathBase { get => ""; set => throw Fixed(); }

    string IHttpRequestFeature.Path { get => Request.Target; set => throw Fixed(); }

    string IHttpRequestFeature.QueryString { get => ""; set => throw Fixed(); }

    string IHttpRequestFeature.RawTarget { get => Request.Target; set => throw Fixed(); }

    IHeaderDictionary IHttpRequestFeature.Headers { get => Request; set => throw Fixed(); }

    Stream IHttpRequestFeature.Body { get => _bodyStream ??= Reader.AsStream(); set => throw Fixed(); }

    public PipeReader Reader => _body ??= PipeReader.Create(_bodyBytes);

    int IHttpResponseFeature.StatusCode { get => _response.Status; set => _response.Status = value; }

    string? IHttpResponseFeature.ReasonPhrase { get => _response.Reason; set => _response.Reason = value; }

    IHeaderDictionary IHttpResponseFeature.Headers { get => _response; set => throw Fixed(); }

    Stream IHttpResponseFeature.Body { get => Stream; set => throw Fixed(); }

    public Stream Stream => _responseStream ??= _session.Output.AsStream(leaveOpen: true);

    public PipeWriter Writer => _session.Output;

    CancellationToken IHttpRequestLifetimeFeature.RequestAborted { get => _session.WatchClient(); set => throw Fixed(); }

    string IHttpConnectionFeature.ConnectionId { get => _session.Connection.ConnectionId; set => throw Fixed(); }

    IPAddress? IHttpConnectionFeature.RemoteIpAddress { get => Remote?.Address; set => throw Fixed(); }

    IPAddress? IHttpConnectionFeature.LocalIpAddress { get => Local?.Address; set => throw Fixed(); }

    int IHttpConnectionFeature.RemotePort { get => Remote?.Port ?? 0; set => throw Fixed(); }

    int IHttpConnectionFeature.LocalPort { get => Local?.Port ?? 0; set => throw Fixed(); }

    object? IFeatureCollection.this[Type key] { get => key.IsInstanceOfType(this) ? this : null; set => throw Fixed(); }

    private IPEndPoint? Remote => _session.Connection.RemoteEndPoint as IPEndPoint;

    private IPEndPoint? Local => _session.Connection.LocalEndPoint as IPEndPoint;

    /// <summary>Begins the request whose headers were parsed last.</summary>
    public void Begin(DirectSession session, ReadOnlyMemory<byte> body)
    {
        _session = session;
        _bodyBytes = body.IsEmpty ? ReadOnlySequence<byte>.Empty : new ReadOnlySequence<byte>(body);
        _response.Reset();
        HasStarted = false;
    }

    /// <summary>Releases the request body, whose buffer is about to be reused.</summary>
    public void End()
    {
        _body = null;
        _bodyStream = null;
        _responseStream = null;
        _bodyBytes = default;
    }

    public TFeature? Get<TFeature>() => this is TFeature feature ? feature : default;

    public void Set<TFeature>(TFeature? instance) => throw Fixed();

    public Task StartAsync(CancellationToken cancellationToken = default)
    {
        if (HasStarted) return Task.CompletedTask;
        HasStarted = true;
        // Handlers only ever set this header to "close".
        if (_response.Remove(HeaderNames.Connection)) _session.Stop();
        _session.Output.Begin(_response, closes: !_session.KeepsAlive);
        return Task.CompletedTask;
    }

    public Task CompleteAsync() => StartAsync();

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException("answers are not files");

    public void DisableBuffering()
    {
        // Nothing to do: every flush sends immediately.
    }

    public void OnStarting(Func<object, Task> callback, object state) => throw Fixed();

    public void OnCompleted(Func<object, Task> callback, object state) => throw Fixed();

    void IHttpRequestLifetimeFeature.Abort() => _session.Abort();

    IEnumerator<KeyValuePair<Type, object>> IEnumerable<KeyValuePair<Type, object>>.GetEnumerator() =>
        Enumerable.Empty<KeyValuePair<Type, object>>().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => Enumerable.Empty<object>().GetEnumerator();

    private static NotSupportedException Fixed() => new("not for handlers of this agent");
}
