using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>
/// Key TTLs, history and idempotent writes, which clients for Consul cannot reach. Every method throws a
/// <see cref="ConsulAgentException"/> if its request fails. <see cref="ConsulServiceCollectionExtensions.AddConsulAgent"/> registers it.
/// </summary>
public sealed class ConsulKvClient
{
    private readonly AgentClient _agent;
    private readonly ILogger _logger;

    internal ConsulKvClient(AgentClient agent, ILogger logger) => (_agent, _logger) = (agent, logger);

    /// <summary>Reads a key. The result is null for an absent key.</summary>
    public async Task<KvEntry?> GetAsync(string key, CancellationToken cancellationToken = default)
    {
        var request = new AgentRequest(HttpMethod.Get, CreatePath("kv", key));
        try
        {
            return (await SendAsync(request, AgentJson.Default.KvEntryArray, cancellationToken).ConfigureAwait(false)).Body.Single();
        }
        catch (ConsulAgentException ex) when (ex.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>Writes a key.</summary>
    public async Task<KvWriteResult> PutAsync(
        string key, ReadOnlyMemory<byte> value, KvPutOptions? options = null, CancellationToken cancellationToken = default)
    {
        string? ttl = options?.Ttl is { } duration ? GoDurationConverter.Format(duration) : null;
        string path = CreatePath("kv", key, ("cas", options?.Cas), ("ttl", ttl), ("flags", options?.Flags is > 0 ? options.Flags : null));
        var request = new AgentRequest(HttpMethod.Put, path) { Body = value, IdempotencyKey = GetIdempotencyKey(options) };
        (bool succeeded, bool isReplayed) =
            await SendAsync(request, AgentJson.Default.Boolean, cancellationToken, hasTtl: ttl is not null).ConfigureAwait(false);
        return new KvWriteResult(succeeded, isReplayed);
    }

    /// <summary>Deletes a key. Deleting a key that does not exist succeeds.</summary>
    public async Task<KvWriteResult> DeleteAsync(string key, KvWriteOptions? options = null, CancellationToken cancellationToken = default)
    {
        string path = CreatePath("kv", key, ("cas", options?.Cas));
        var request = new AgentRequest(HttpMethod.Delete, path) { IdempotencyKey = GetIdempotencyKey(options) };
        (bool succeeded, bool isReplayed) = await SendAsync(request, AgentJson.Default.Boolean, cancellationToken).ConfigureAwait(false);
        return new KvWriteResult(succeeded, isReplayed);
    }

    /// <summary>Restarts a key's TTL without changing its index or waking watches. A key without a TTL is an error.</summary>
    /// <returns>False if the key does not exist, for example because it has expired.</returns>
    public async Task<bool> RefreshAsync(string key, CancellationToken cancellationToken = default)
    {
        var request = new AgentRequest(HttpMethod.Put, CreatePath("kv-refresh", key));
        try
        {
            return (await SendAsync(request, AgentJson.Default.Boolean, cancellationToken).ConfigureAwait(false)).Body;
        }
        catch (ConsulAgentException ex) when (ex.StatusCode == HttpStatusCode.NotFound)
        {
            await RequireExtensionsAsync(timeout: null, cancellationToken).ConfigureAwait(false);
            return false;
        }
    }

    /// <summary>Returns a key's versions, newest first, including the current one. A history rule must cover the key.</summary>
    /// <param name="key">The full key.</param>
    /// <param name="limit">The most versions to return; null for all.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public async Task<IReadOnlyList<KvVersion>> GetHistoryAsync(
        string key, int? limit = null, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit ?? 1, nameof(limit));
        var request = new AgentRequest(HttpMethod.Get, CreatePath("kv-history", key, ("limit", limit)));
        return (await SendAsync(request, AgentJson.Default.KvVersionArray, cancellationToken).ConfigureAwait(false)).Body;
    }

    /// <summary>Restores the state that a key had at an index. It does not succeed if the key is locked, or was locked then.</summary>
    /// <param name="key">The full key.</param>
    /// <param name="index">An index such as <see cref="KvVersion.Index"/>.</param>
    /// <param name="options">With <see cref="KvWriteOptions.Cas"/>, the key must not have changed after that index.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public async Task<KvWriteResult> RollbackAsync(
        string key, ulong index, KvWriteOptions? options = null, CancellationToken cancellationToken = default)
    {
        string path = CreatePath("kv-rollback", key, ("at", index), ("cas", options?.Cas));
        var request = new AgentRequest(HttpMethod.Put, path) { IdempotencyKey = GetIdempotencyKey(options) };
        try
        {
            (KvRollback result, bool isReplayed) =
                await SendAsync(request, AgentJson.Default.KvRollback, cancellationToken).ConfigureAwait(false);
            return new KvWriteResult((result.Changes ?? []).All(static change => change.Action != "skip"), isReplayed);
        }
        catch (ConsulAgentException ex) when (ex.StatusCode == HttpStatusCode.Conflict)
        {
            return new KvWriteResult(Succeeded: false, IsReplayed: false);
        }
    }

    internal static void ValidateKey(string key, [CallerArgumentExpression(nameof(key))] string? name = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(key, name);
        if (key.StartsWith('/')) throw new ArgumentException("A key must not begin with a slash.", name);
    }

    private static string CreatePath(string endpoint, string key, params (string Name, object? Value)[] parameters)
    {
        ValidateKey(key);
        string query = string.Join('&', parameters.Where(static parameter => parameter.Value is not null)
            .Select(static parameter => string.Create(CultureInfo.InvariantCulture, $"{parameter.Name}={parameter.Value}")));
        return $"{endpoint}/{AgentClient.Escape(key)}?{query}".TrimEnd('?');
    }

    private static string? GetIdempotencyKey(KvWriteOptions? options) =>
        options?.IdempotencyKey is { } key && (string.IsNullOrWhiteSpace(key) || key.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            ? throw new ArgumentException("An idempotency key must be printable ASCII, and not empty.", nameof(options))
            : options?.IdempotencyKey;

    /// <summary>Sends a request, and retries it if it has an idempotency key.</summary>
    private async Task<(T Body, bool IsReplayed)> SendAsync<T>(
        AgentRequest request, JsonTypeInfo<T> type, CancellationToken cancellation, bool hasTtl = false)
    {
        AgentSettings settings = _agent.GetSettings();
        // Each token has its own idempotency keys, so all attempts must use the same one.
        request.Token = settings.ReadToken();
        long start = _agent.Time.GetTimestamp();
        for (int failures = 1; ; failures++)
        {
            try
            {
                if (hasTtl || request.IdempotencyKey is not null)
                    await RequireExtensionsAsync(request.Timeout, cancellation).ConfigureAwait(false);
                using HttpResponseMessage response = await _agent.SendAsync(request, cancellation).ConfigureAwait(false);
                return (await ReadAsync(request, response, type).ConfigureAwait(false), response.Headers.Contains("Idempotent-Replayed"));
            }
            catch (ConsulAgentException ex) when (ex.IsTransient && request.IdempotencyKey is not null)
            {
                TimeSpan delay = Backoff.GetDelay(failures);
                request.Timeout = settings.Timeout - _agent.Time.GetElapsedTime(start) - delay;
                // An attempt with too little time would only replace this error with a timeout.
                if (request.Timeout < delay) throw;
                await Task.Delay(delay, _agent.Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<T> ReadAsync<T>(AgentRequest request, HttpResponseMessage response, JsonTypeInfo<T> type)
    {
        if (response.Headers.TryGetValues("X-Consul-Warning", out IEnumerable<string>? warnings))
            _logger.AgentWarned(request.Path, AgentClient.Redact(string.Join("; ", warnings), request.Token));
        try
        {
            return JsonSerializer.Deserialize(await response.Content.ReadAsByteArrayAsync().ConfigureAwait(false), type)
                ?? throw new JsonException("The response is null.");
        }
        catch (JsonException ex)
        {
            string cause = AgentClient.Redact(ex.Message, request.Token);
            throw new ConsulAgentException($"The response to {request.Method} /v1/{request.Path} is invalid: {cause}", response.StatusCode);
        }
    }

    /// <summary>Consul would ignore a TTL and an idempotency key, and apply the write. The agent responds to this check locally.</summary>
    private async Task RequireExtensionsAsync(TimeSpan? timeout, CancellationToken cancellation)
    {
        try
        {
            var request = new AgentRequest(HttpMethod.Options, "kv-refresh/") { Timeout = timeout };
            using HttpResponseMessage response = await _agent.SendAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (ConsulAgentException ex) when (ex.StatusCode == HttpStatusCode.NotFound)
        {
            throw new ConsulAgentException(
                "The agent supports neither key TTLs nor idempotency keys; it must run Consul.Fast.", HttpStatusCode.NotImplemented, ex);
        }
    }
}
