using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Jwt;

/// <summary>
/// Builds the HTTP filter that verifies tokens, and the matchers for its results. The filter rejects no request: it stores the claims of
/// each valid token as metadata, and RBAC decides.
/// </summary>
internal static class JwtFilter
{
    private const string Name = "http.jwt_authn";
    private const long DefaultRequestTimeoutMs = 5000;

    /// <summary>Envoy's limit for the cache duration is 9,000,000 seconds. It also suits the other durations.</summary>
    private const long DurationMaxNs = 8_999_999 * GoDuration.Second;

    /// <param name="providers">At least one.</param>
    public static JsonObject Create(IReadOnlyList<JwtProviderConfigEntry> providers)
    {
        JsonObject requirement = providers is [var only]
            ? VerifyIfPresent(only) : Combine("requires_all", providers.Select(VerifyIfPresent));
        return Listeners.Filter(Name, "JwtAuthentication", new JsonObject
        {
            ["providers"] = new JsonObject(
                providers.Select(static provider => KeyValuePair.Create(provider.Name, (JsonNode?)CreateProvider(provider)))),
            ["rules"] = new JsonArray(new JsonObject { ["match"] = new JsonObject { ["prefix"] = "/" }, ["requires"] = requirement }),
        });
    }

    /// <summary>Builds an RBAC principal or permission that matches a valid token of the provider with this claim.</summary>
    public static JsonObject MatchClaim(JwtProviderConfigEntry provider, IEnumerable<string> path, string value) => new()
    {
        ["metadata"] = new JsonObject
        {
            ["filter"] = $"envoy.filters.{Name}",
            ["path"] = path.Prepend(GetPayloadKey(provider)).Select(static key => new JsonObject { ["key"] = key }).ToJsonArray(),
            ["value"] = new JsonObject { ["string_match"] = new JsonObject { ["exact"] = value } },
        },
    };

    /// <summary>Returns the providers of an HTTP filter by name, or null if it is another filter.</summary>
    public static JsonObject? FindProviders(JsonObject filter) =>
        ProtoJson.GetMessageName(filter["typed_config"]) == $"envoy.extensions.filters.{Name}.v3.JwtAuthentication"
            ? filter["typed_config"]!["providers"] as JsonObject : null;

    private static string GetPayloadKey(JwtProviderConfigEntry provider) => $"jwt_payload_{provider.Name}";

    private static JsonObject VerifyIfPresent(JwtProviderConfigEntry provider) => Combine(
        "requires_any", [new() { ["provider_name"] = provider.Name }, new() { ["allow_missing_or_failed"] = new JsonObject() }]);

    private static JsonObject Combine(string field, IEnumerable<JsonObject> requirements) =>
        new() { [field] = new JsonObject { ["requirements"] = requirements.ToJsonArray() } };

    private static JsonObject CreateProvider(JwtProviderConfigEntry provider)
    {
        IReadOnlyList<JwtLocation> locations = provider.Locations ?? [];
        JwtHeaderLocation[] headers = [.. locations.Select(static location => location.Header).OfType<JwtHeaderLocation>()];
        return new JsonObject
        {
            ["issuer"] = provider.Issuer,
            ["audiences"] = provider.Audiences?.ToJsonArray(),
            ["local_jwks"] = provider.KeySet is { Remote: null, Local: { } local } ? CreateLocalKeys(local) : null,
            ["remote_jwks"] = provider.KeySet?.Remote is { } remote ? CreateRemoteKeys(remote, JwksClusters.GetName(provider)) : null,
            ["from_headers"] = headers
                .Select(static header => new JsonObject { ["name"] = header.Name, ["value_prefix"] = header.ValuePrefix }).ToJsonArray(),
            ["from_params"] = locations.Select(static location => location.QueryParam?.Name).OfType<string>().ToJsonArray(),
            ["from_cookies"] = locations.Select(static location => location.Cookie?.Name).OfType<string>().ToJsonArray(),
            ["forward"] = headers.Any(static header => header.Forward),
            ["forward_payload_header"] = provider.Forwarding?.HeaderName,
            ["pad_forward_payload_header"] = provider.Forwarding?.PadForwardPayloadHeader,
            ["payload_in_metadata"] = GetPayloadKey(provider),
            // Zero would select Envoy's default of a minute.
            ["clock_skew_seconds"] = Math.Clamp(provider.ClockSkewSeconds, 1, uint.MaxValue),
            ["jwt_cache_config"] = provider.CacheConfig is { Size: > 0 and long size }
                ? new JsonObject { ["jwt_cache_size"] = Math.Min(size, uint.MaxValue) } : null,
        };
    }

    private static JsonObject CreateLocalKeys(LocalJwks keys) =>
        keys.Filename.Length > 0 ? new() { ["filename"] = keys.Filename } : new() { ["inline_string"] = JwtValues.DecodeKeys(keys) };

    private static JsonObject CreateRemoteKeys(RemoteJwks keys, string cluster)
    {
        long timeoutMs = keys.RequestTimeoutMs > 0 ? Math.Min(keys.RequestTimeoutMs, uint.MaxValue) : DefaultRequestTimeoutMs;
        return new JsonObject
        {
            ["http_uri"] = new JsonObject
            {
                ["uri"] = keys.Uri,
                ["cluster"] = cluster,
                ["timeout"] = FormatDuration(timeoutMs * GoDuration.Millisecond),
            },
            ["cache_duration"] = FormatDuration(keys.CacheDurationNs),
            ["async_fetch"] = new JsonObject { ["fast_listener"] = keys.FetchAsynchronously },
            ["retry_policy"] = keys.RetryPolicy is not { } retries ? null : new JsonObject
            {
                ["num_retries"] = Math.Clamp(retries.NumRetries, 0, uint.MaxValue),
                ["retry_back_off"] = retries.RetryPolicyBackOff is { } backoff ? CreateBackoff(backoff) : null,
            },
        };
    }

    /// <summary>Envoy requires a base interval, and rejects one above the maximum.</summary>
    private static JsonObject CreateBackoff(JwksBackoff backoff)
    {
        long baseNs = backoff.BaseIntervalNs > 0 ? backoff.BaseIntervalNs : GoDuration.Second;
        return new JsonObject
        {
            ["base_interval"] = FormatDuration(backoff.MaxIntervalNs > 0 ? Math.Min(baseNs, backoff.MaxIntervalNs) : baseNs),
            ["max_interval"] = FormatDuration(backoff.MaxIntervalNs),
        };
    }

    /// <returns>A duration in the range that Envoy accepts, or null if it is unset.</returns>
    private static string? FormatDuration(long nanoseconds) =>
        nanoseconds > 0 ? ProtoJson.Duration(Math.Clamp(nanoseconds, GoDuration.Millisecond, DurationMaxNs)) : null;
}
