namespace Consul.Fast.Daemon.Login.Jwt;

/// <summary>
/// The signing keys that a provider publishes under a URL. A login refetches them when they have expired or when none of them verifies
/// its token. Concurrent logins share one request. Thread safe.
/// </summary>
/// <param name="issuer">The issuer whose discovery document names the URL; null for a configured URL.</param>
internal sealed class RemoteKeys(string url, string? issuer, IdentityProviderClient provider, TimeProvider time)
{
    /// <summary>The backoff after a failed fetch, or after a fetch triggered by an unverifiable token, which any client can send.</summary>
    public static readonly TimeSpan RefetchInterval = TimeSpan.FromSeconds(2);

    /// <summary>Caps <c>max-age</c>: Nomad announces about 15 days, and a withdrawn key would stay valid that long.</summary>
    public static readonly TimeSpan MaxLifetime = TimeSpan.FromMinutes(5);

    /// <summary>How long after the last successful fetch the keys remain valid while the provider is failing.</summary>
    public static readonly TimeSpan MaxAgeDuringOutage = TimeSpan.FromHours(1);

    private const string NotSigned = "failed to verify id token signature";

    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private string _url = url;
    private volatile KeySet? _keys;
    private Task? _fetching;
    private TimeSpan _backoffUntil;

    /// <summary>The error of the last fetch; null if it succeeded.</summary>
    private volatile string? _error;

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Returns null if a published key signed the token, otherwise the error.</summary>
    public async ValueTask<string?> CheckAsync(SignedToken token)
    {
        KeySet? cached = _keys;
        bool isFresh = cached is not null && Now < cached.ExpiresAt;
        if (isFresh && cached!.Verifies(token)) return null;
        await RefreshAsync(cached, isFresh);
        if (_keys is { } keys && Now - keys.FetchedAt < MaxAgeDuringOutage && (keys != cached || !isFresh) && keys.Verifies(token))
            return null;
        return _error ?? NotSigned;
    }

    /// <summary>Fetches the keys for the first time. Returns null or the error.</summary>
    public async ValueTask<string?> TryAsync()
    {
        await RefreshAsync(null, isFresh: false);
        return _error;
    }

    private Task RefreshAsync(KeySet? cached, bool isFresh)
    {
        lock (_gate)
        {
            if (_fetching is not null) return _fetching;
            bool backsOff = Now < _backoffUntil && (isFresh || _error is not null);
            if (backsOff || _keys != cached) return Task.CompletedTask;
            return _fetching = Task.Run(() => FetchAsync(isForUnknownKey: isFresh));
        }
    }

    private async Task FetchAsync(bool isForUnknownKey)
    {
        RpcResult<KeySet> fetched = RpcResult<KeySet>.Fail("oidc: get keys failed");
        try
        {
            fetched = await DownloadAsync();
        }
        finally
        {
            lock (_gate)
            {
                _fetching = null;
                _error = fetched.Error is { } error ? "fetching keys " + error : null;
                if (_error is null) _keys = fetched.Value;
                if (_error is not null || isForUnknownKey) _backoffUntil = Now + RefetchInterval;
            }
        }
    }

    private async Task<RpcResult<KeySet>> DownloadAsync()
    {
        // The provider may have moved its keys. If discovery fails, the last known URL may still work.
        if (issuer is not null && _keys is not null && await Discovery.FindKeysAsync(issuer, provider) is { Error: null } found)
            _url = found.Value;
        IdentityProviderResponse response = await provider.GetAsync(_url);
        if (response.Error is { } unreachable) return RpcResult<KeySet>.Fail($"oidc: get keys failed {unreachable}");
        if (response.Code != 200) return RpcResult<KeySet>.Fail($"oidc: get keys failed: {response.Status} {response.Text}");
        if (JsonWebKeys.Read(response.Body, out string error) is not { } keys)
            return RpcResult<KeySet>.Fail($"oidc: failed to decode keys: {error} {response.Text}");
        long lifetime = Math.Clamp((response.GoodFor ?? MaxLifetime).Ticks, RefetchInterval.Ticks, MaxLifetime.Ticks);
        return new KeySet(keys, Now, TimeSpan.FromTicks(lifetime));
    }

    private sealed class KeySet(IReadOnlyList<VerificationKey> keys, TimeSpan fetchedAt, TimeSpan lifetime)
    {
        public TimeSpan FetchedAt => fetchedAt;

        public TimeSpan ExpiresAt => fetchedAt + lifetime;

        public bool Verifies(SignedToken token) =>
            keys.Any(key => (token.KeyId.Length == 0 || key.Id == token.KeyId) && key.Verifies(token));
    }
}
