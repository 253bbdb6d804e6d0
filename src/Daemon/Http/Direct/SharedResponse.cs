using System.Buffers;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// The last response to a woken blocking query. It is reused for queries with a byte-identical request and the same result.
/// </summary>
internal sealed class SharedResponse
{
    /// <summary>Larger responses are not shared, because rendering is cheap compared with sending them.</summary>
    private const int ResponseBytesMax = 16 * 1024;

    private readonly PooledBuffer _request = new();
    private readonly PooledBuffer _response = new();
    private ParkedQuery? _call;

    public Route Route { get; private set; } = null!;

    public int RequestLength => _request.WrittenCount;

    public ReadOnlySpan<byte> Bytes => _response.WrittenSpan;

    /// <param name="unread">The connection's unread bytes, starting with the request.</param>
    public bool IsFor(ParkedQuery woken, ReadOnlySpan<byte> unread) =>
        _call is not null && woken.HasResultOf(_call) && unread.StartsWith(_request.WrittenSpan);

    public void Keep(ParkedQuery woken, Route route, ReadOnlySpan<byte> request, ReadOnlySpan<byte> response)
    {
        if (response.Length is 0 or > ResponseBytesMax) return;
        Forget();
        (_call, Route) = (woken, route);
        _request.Write(request);
        _response.Write(response);
    }

    public void Forget()
    {
        _call = null;
        _request.Clear();
        _response.Clear();
    }
}
