using System.Globalization;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <content>Parses the query parameters that are common to all reads.</content>
internal sealed partial class HttpExchange
{
    /// <summary>The suffix of every error that rejects a namespace.</summary>
    internal const string EnterpriseSuffix = " - Namespaces are a Consul Enterprise feature";

    private static readonly string[] s_groupParameters = ["sg", "sameness-group"];

    private KeyRequest? _keyRequest;

    private bool AcceptsGzip
    {
        get
        {
            var accepted = RequestHeaders.AcceptEncoding;
            return accepted.Count > 0 && AcceptEncoding.AllowsGzip(accepted);
        }
    }

    private byte DefaultReadHolds => _options.Http.HoldTimeoutIsConfigured ? (byte)0 : HoldTimer.ElectionHolds;

    /// <summary>Returns a reset request object that is owned by this exchange, so that KV reads need no other allocation.</summary>
    public KeyRequest RentKeyRequest()
    {
        KeyRequest request = _keyRequest ??= new KeyRequest();
        request.Reset();
        return request;
    }

    /// <summary>
    /// Fills a request from the parameters common to all reads. Errors are checked in this order: consistency, <c>Cache-Control</c>, wait,
    /// index.
    /// </summary>
    /// <param name="acceptsPeer">Whether the route can read the imports of a cluster peer.</param>
    /// <returns>False if a 400 response has been set.</returns>
    public bool TryParseQueryOptions(QueryRequest request, bool acceptsPeer = false)
    {
        if (RejectsPartitionOrPeer(acceptsPeer)) return false;
        if (_query.Count == 0 && _options.Http.DiscoveryMaxStale == TimeSpan.Zero && RequestHeaders.CacheControl.Count == 0)
        {
            request.Token = Token();
            request.ExtraHolds = DefaultReadHolds;
            return true;
        }

        return TryParseConsistency(request) && TryParseCacheControl(request) && TryParseWait(request) && ParseTarget(request);
    }

    /// <summary>Parses only the consistency parameters, for endpoints that use no others.</summary>
    /// <returns>False if a 400 response has been set.</returns>
    public bool TryParseConsistency(QueryRequest request)
    {
        bool explicitMode = _query.Has("leader");
        if (_query.Has("stale")) request.AllowStale = explicitMode = true;
        if (_query.Has("consistent")) request.RequireConsistent = explicitMode = true;
        if (_options.Http.UseCache && _query.Has("cached")) request.UseCache = explicitMode = true;
        if (_query.Get("max_stale") is { Length: > 0 } maxStale)
        {
            if (!GoDuration.TryParse(maxStale, out long nanoseconds, out _))
            {
                Text(StatusCodes.Status400BadRequest, $"Invalid max_stale value {GoText.Quote(maxStale)}");
                return false;
            }

            request.MaxStale = GoDuration.ToTimeSpan(nanoseconds);
            if (nanoseconds > 0) request.AllowStale = explicitMode = true;
        }

        if (!explicitMode && _options.Http.DiscoveryMaxStale > TimeSpan.Zero
            && (PathStartsWith("/v1/catalog") || PathStartsWith("/v1/health")))
        {
            request.MaxStale = _options.Http.DiscoveryMaxStale;
            request.AllowStale = true;
        }

        if (request.RequireConsistent && (request.AllowStale || request.UseCache))
        {
            string other = request.AllowStale ? "stale" : "cached";
            Text(StatusCodes.Status400BadRequest, $"Cannot specify ?{other} with ?consistent, conflicting semantics.");
            return false;
        }

        if (request is { AllowStale: false, RequireConsistent: false, UseCache: false }) request.ExtraHolds = DefaultReadHolds;
        // A cache miss waits for the servers, so it must end when the client disconnects.
        if (request.UseCache) request.Cancellation = Aborted;
        return true;
    }

    /// <summary>Returns the request's ACL token, or else the agent's default token.</summary>
    public string Token() => ExplicitToken() is { Length: > 0 } token ? token : _options.UserToken();

    /// <summary>
    /// Returns the first of the query parameter, <c>X-Consul-Token</c> and the bearer token; empty if there is none. Only this token may be
    /// stored, because the default token can be rotated.
    /// </summary>
    public string ExplicitToken() => _query.Count > 0 && _query.Get("token") is { Length: > 0 } parameter ? parameter : HeaderToken();

    /// <summary>Returns the token from the request headers; empty if there is none.</summary>
    public string HeaderToken()
    {
        IHeaderDictionary headers = RequestHeaders;
        string? header = headers["X-Consul-Token"];
        if (!string.IsNullOrEmpty(header)) return header;
        return headers.Authorization.Count > 0 ? BearerToken(headers.Authorization[0]) : "";
    }

    /// <summary>Returns the requested datacenter; empty for the local datacenter.</summary>
    public string Datacenter() => _query.Count == 0 ? ""
        : _query.Get("datacenter") is { Length: > 0 } laterName ? laterName : _query.Get("dc") ?? "";

    /// <summary>
    /// Rejects a request that specifies a namespace, a partition, or a peer that the route cannot read. Ignoring them would silently return
    /// the local object with the same name. Returns true if the error response has been set.
    /// </summary>
    public bool RejectsNamespace(bool acceptsPeer = false)
    {
        if (RejectsPartitionOrPeer(acceptsPeer)) return true;
        if (_query.Count > 0 && _query.Get("ns") is { Length: > 0 })
        {
            BadRequest("Invalid query parameter: \"ns\"" + EnterpriseSuffix);
            return true;
        }

        if (string.IsNullOrEmpty(RequestHeaders["X-Consul-Namespace"])) return false;
        BadRequest("Invalid header: \"X-Consul-Namespace\"" + EnterpriseSuffix);
        return true;
    }

    /// <summary>Like <see cref="RejectsNamespace"/>, for endpoints on which Consul ignores the namespace.</summary>
    public bool RejectsPartitionOrPeer(bool acceptsPeer = false)
    {
        if (RequestHeaders["X-Consul-Partition"] is [var header] && Unsupported.CheckPartition(header) is { } headerError)
        {
            BadRequest($"Invalid header: \"X-Consul-Partition\" - {headerError}");
            return true;
        }

        if (_query.Count == 0) return false;
        if (Unsupported.CheckPartition(_query.Get("partition")) is { } queryError)
        {
            BadRequest($"Invalid query parameter: \"partition\" - {queryError}");
            return true;
        }

        if (!acceptsPeer && _query.Get("peer") is { Length: > 0 })
        {
            BadRequest("query parameter \"peer\": this endpoint does not support cluster peers");
            return true;
        }

        foreach (string name in s_groupParameters)
        {
            if (_query.Get(name) is not { Length: > 0 }) continue;
            BadRequest($"query parameter {GoText.Quote(name)}: sameness groups are a Consul Enterprise feature");
            return true;
        }

        return false;
    }

    /// <summary>Parses <c>Cache-Control</c>, which limits the age of a cached result.</summary>
    /// <returns>False if a 400 response has been set.</returns>
    public bool TryParseCacheControl(QueryRequest request)
    {
        foreach (string? header in RequestHeaders.CacheControl)
        {
            foreach (string directive in (header ?? "").ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries))
            {
                int equals = directive.IndexOf('=');
                string name = (equals < 0 ? directive : directive[..equals]).Trim();
                if (name == "must-revalidate") request.MustRevalidate = true;
                if (name is not ("max-age" or "stale-if-error")) continue;
                ReadOnlySpan<char> seconds = equals < 0 ? default : directive.AsSpan(equals + 1).Trim();
                if (!long.TryParse(seconds, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value))
                {
                    Text(StatusCodes.Status400BadRequest, "Invalid Cache-Control header.");
                    return false;
                }

                TimeSpan age = TimeSpan.FromSeconds(Math.Clamp(value, 0, int.MaxValue));
                if (name == "stale-if-error") request.StaleIfError = age;
                else if (age == TimeSpan.Zero) request.MustRevalidate = true;
                else request.MaxAge = age;
            }
        }

        return true;
    }

    /// <summary>Parses only the <c>wait</c> and <c>index</c> parameters.</summary>
    /// <returns>False if a 400 response has been set.</returns>
    public bool TryParseWait(QueryRequest request)
    {
        if (_query.Get("wait") is { Length: > 0 } wait)
        {
            if (!GoDuration.TryParse(wait, out long nanoseconds, out _))
            {
                Text(StatusCodes.Status400BadRequest, "Invalid wait time");
                return false;
            }

            request.MaxQueryTime = GoDuration.ToTimeSpan(nanoseconds);
        }

        if (_query.Get("index") is { Length: > 0 } index)
        {
            if (!StreamEventId.TryParse(index, out ulong value, out _))
            {
                Text(StatusCodes.Status400BadRequest, "Invalid index");
                return false;
            }

            request.MinQueryIndex = value;
            // The connection's cancellation token is allocated on demand, so only queries that may wait request it.
            if (value > 0) request.Cancellation = Aborted;
        }

        return true;
    }

    private bool ParseTarget(QueryRequest request)
    {
        request.Token = Token();
        request.Datacenter = Datacenter();
        request.PeerName = _query.Get("peer") ?? "";
        request.Filter = _query.Get("filter") ?? "";
        if (_query.Has("node-meta")) request.NodeMetaFilters = SortedMap<string>.Create(_query.GetAll("node-meta").Select(NodeMetaPair));
        return true;
    }

    private static KeyValuePair<string, string> NodeMetaPair(string text)
    {
        int colon = text.IndexOf(':');
        return colon < 0 ? new(text, "") : new(text[..colon], text[(colon + 1)..]);
    }

    internal static string BearerToken(string? authorization)
    {
        string[] words = (authorization ?? "").Split((char[]?)null, 3, StringSplitOptions.RemoveEmptyEntries);
        return words.Length > 1 && words[0].Equals("Bearer", StringComparison.OrdinalIgnoreCase) ? words[1] : "";
    }
}
