using System.Globalization;
using System.Net;

namespace Consul.Fast.Extensions;

/// <summary>Reads a list of Consul's API repeatedly, for a watch that has no event stream.</summary>
/// <param name="path">The escaped path after <c>/v1/</c>, with a query.</param>
internal sealed class ListQuery(AgentClient agent, string path)
{
    private const string IndexHeader = "X-Consul-Index";

    /// <summary>Short enough that a new token takes effect as soon as on a stream.</summary>
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(20);

    /// <summary>A Consul agent's cache can hang for a service that was first read while the agent had no server.</summary>
    internal static readonly TimeSpan CacheTimeout = TimeSpan.FromSeconds(2);

    private ulong _index;
    private string? _token;

    /// <summary>Returns the list once it has changed, or after a while. The first call does not block.</summary>
    public Task<byte[]> WaitAsync(CancellationToken cancellation)
    {
        AgentSettings settings = agent.GetSettings();
        string? token = settings.ReadToken();
        if (token != _token) (_token, _index) = (token, 0);
        string blocking = string.Create(CultureInfo.InvariantCulture, $"&index={_index}&wait={s_wait.TotalSeconds}s");
        return ReadAsync(_index == 0 ? "" : blocking, settings.Timeout + s_wait, cancellation);
    }

    /// <param name="isCached">Whether the agent keeps the result current, so that the next poll does not reach the servers.</param>
    public Task<byte[]> PollAsync(bool isCached, CancellationToken cancellation)
    {
        _token = null;
        return ReadAsync(isCached ? "&cached" : "", isCached ? CacheTimeout : null, cancellation);
    }

    private async Task<byte[]> ReadAsync(string parameters, TimeSpan? timeout, CancellationToken cancellation)
    {
        var request = new AgentRequest(HttpMethod.Get, path + parameters)
        {
            Token = _token,
            Timeout = timeout,

            // A prefix without keys has an index, which another server's 404 lacks.
            Accepts = static response => response.StatusCode == HttpStatusCode.NotFound && response.Headers.Contains(IndexHeader),
        };
        using HttpResponseMessage response = await agent.SendAsync(request, cancellation).ConfigureAwait(false);
        if (!response.Headers.TryGetValues(IndexHeader, out IEnumerable<string>? values)
            || !ulong.TryParse(values.First(), CultureInfo.InvariantCulture, out ulong index))
        {
            throw new ConsulAgentException("The response has no index; check the agent's address.", response.StatusCode);
        }

        // After a restore or a rebuild, the index may be lower than before. The next request then waits for that one.
        _index = Math.Max(index, 1);
        return response.IsSuccessStatusCode ? await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false) : [.. "[]"u8];
    }
}
