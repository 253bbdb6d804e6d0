using Consul.Fast.Daemon.Telemetry.Traffic;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>
/// Handles one request. It may complete asynchronously, but must not block the calling thread, which serves other connections.
/// </summary>
internal delegate ValueTask HttpHandler(HttpExchange exchange);

/// <summary>
/// The routes of the HTTP API. A pattern without a trailing slash matches exactly; a pattern with one matches every path under it. The
/// longest match wins. Populated at startup, then read by all connections.
/// </summary>
/// <param name="sampler">Null to create a new request watch.</param>
internal sealed class RouteTable(RequestSampler? sampler = null)
{
    private readonly List<Route> _all = [];

    // Routes indexed by pattern length, so a lookup compares only a few candidates and needs no hashing.
    private Route[][] _byLength = [];

    /// <summary>Counts requests while a <c>/v1/agent/top</c> request is active.</summary>
    public RequestSampler Sampler { get; } = sampler ?? new RequestSampler();

    /// <summary>Counts the connections and watches that the limits reject.</summary>
    public IMetrics Metrics { get; init; } = NoMetrics.Instance;

    /// <summary>Null if auditing is disabled.</summary>
    public HttpAudit? Audit { get; set; }

    /// <summary>All routes, in the order of registration.</summary>
    public IReadOnlyList<Route> Routes => _all;

    /// <summary>Registers a pattern.</summary>
    /// <param name="pattern">An absolute path; a trailing slash makes it a prefix pattern.</param>
    /// <param name="methods"> Comma-separated, in the order of the <c>Allow</c> header; empty when the handler itself checks the
    /// method. </param>
    public void Add(string pattern, string methods, HttpHandler handler, RouteTraits? traits = null)
    {
        if (!pattern.StartsWith('/')) throw new ArgumentException($"pattern {pattern} is not an absolute path", nameof(pattern));
        if (_all.Any(r => r.Pattern == pattern)) throw new ArgumentException($"pattern {pattern} is registered twice", nameof(pattern));
        var route = new Route(pattern, methods, handler, traits ?? RouteTraits.Default);
        _all.Add(route);
        if (_byLength.Length <= pattern.Length) Array.Resize(ref _byLength, pattern.Length + 1);
        _byLength[pattern.Length] = [.. _byLength[pattern.Length] ?? [], route];
    }

    /// <summary>Returns the route with the longest matching pattern, or null.</summary>
    /// <param name="path">The decoded path, one character per byte.</param>
    public Route? Match(ReadOnlySpan<char> path)
    {
        if (Find(path) is { } exact) return exact;
        ReadOnlySpan<char> rest = path[..Math.Min(path.Length, _byLength.Length)];
        while (true)
        {
            int slash = rest.LastIndexOf('/');
            if (slash < 0) return null;
            if (Find(path[..(slash + 1)]) is { } prefix) return prefix;
            rest = rest[..slash];
        }
    }

    /// <summary>
    /// Returns true if the path is a prefix pattern minus its trailing slash, and is not a pattern itself. Such paths are redirected.
    /// </summary>
    public bool LacksSlash(ReadOnlySpan<char> path)
    {
        if (path.Length + 1 >= _byLength.Length || Find(path) is not null) return false;
        foreach (Route route in _byLength[path.Length + 1] ?? [])
        {
            if (route.IsPrefix && route.Pattern.AsSpan(0, path.Length).SequenceEqual(path)) return true;
        }

        return false;
    }

    private Route? Find(ReadOnlySpan<char> pattern)
    {
        if (pattern.Length >= _byLength.Length) return null;
        foreach (Route route in _byLength[pattern.Length] ?? [])
        {
            if (pattern.SequenceEqual(route.Pattern)) return route;
        }

        return null;
    }
}

/// <summary>A registered route.</summary>
internal sealed class Route(string pattern, string methods, HttpHandler handler, RouteTraits traits)
{
    private readonly string[] _methods = methods.Length == 0 ? [] : methods.Split(',');

    public string Pattern { get; } = pattern;

    /// <summary>The allowed methods, as they were registered.</summary>
    public string Methods { get; } = methods;

    public HttpHandler Handler => handler;

    public RouteTraits Traits => traits;

    public bool IsPrefix => Pattern[^1] == '/';

    /// <summary>
    /// Whether this is an API route. API responses carry the common API headers; other responses carry only the configured headers.
    /// </summary>
    public bool IsApi { get; } = pattern.StartsWith("/v1/", StringComparison.Ordinal);

    /// <summary>Value of the <c>Allow</c> header.</summary>
    public string Allow { get; } = "OPTIONS," + methods;

    /// <summary>False when the handler checks the method itself.</summary>
    public bool DeclaresMethods => _methods.Length > 0;

    /// <summary>Null if metrics are disabled.</summary>
    public RouteTimings? Timings { get; set; }

    /// <summary>Null if bodies are decoded before any permission is checked.</summary>
    public BodyGate? BodyGate { get; set; }

    /// <summary>Null if the route ignores <c>?dc</c>.</summary>
    public GroupGate? GroupGate { get; set; }

    public bool Allows(string method)
    {
        foreach (string allowed in _methods)
        {
            if (allowed == method) return true;
        }

        return false;
    }
}
