using System.Globalization;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>
/// Holds the Vault token, and sends requests with it. The token is renewed after half of its TTL. With an auth method, a token that is
/// revoked or near its maximum TTL is replaced by a new login. Thread safe.
/// </summary>
/// <param name="stop">Ends the renewals.</param>
internal sealed class VaultSession(
    VaultClient client, VaultSettings settings, TimeProvider time, IMetrics metrics, ILogger logger, CancellationToken stop)
{
    private static readonly TimeSpan s_intervalMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_intervalMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan s_backoffMax = TimeSpan.FromMinutes(1);

    /// <summary>Each login creates a token and may use up a secret ID, so lasting denials cause at most one per interval.</summary>
    private static readonly TimeSpan s_loginInterval = TimeSpan.FromSeconds(15);

    private readonly VaultMount _tokens = new("auth/token", settings.Namespace);

    /// <summary>Null until <see cref="OpenAsync"/> has succeeded.</summary>
    private volatile Lease? _lease;
    private volatile string? _renewalError;
    private volatile bool _wasDenied;
    private long _loggedInAt;

    public CaHealth Health
    {
        get
        {
            if (_lease is not { } lease || GetTimeLeft(lease) is not { } left) return default;
            bool isStatic = settings.AuthMethod is null;
            if (left == TimeSpan.Zero)
            {
                string remedy = isStatic ? "configure a new token" : _renewalError ?? "a new login is pending";
                return new CaHealth(Error: $"the Vault token has expired; {remedy}", TokenTtl: left);
            }

            string ttl = GoDuration.Format(TimeSpan.FromSeconds(Math.Ceiling(left.TotalSeconds)));
            string? warning = _renewalError is { } error ? $"the Vault token expires in {ttl}, and its renewal failed: {error}"
                : isStatic && lease.HasMaxTtl
                    ? $"the Vault token has a TTL of {ttl} and cannot be renewed indefinitely; use a periodic token or an auth method"
                    : null;
            return new CaHealth(Warning: warning, TokenTtl: left);
        }
    }

    /// <summary>Checks the token, and logs in if there is no valid one. Must not be called concurrently.</summary>
    /// <exception cref="VaultException">There is no valid token.</exception>
    public async Task OpenAsync()
    {
        Lease? before = _lease;
        if (settings.AuthMethod is not { } method)
        {
            Lease found = await LookUpAsync(settings.Token);
            _lease = before is { HasMaxTtl: true } ? found with { HasMaxTtl = true } : found;
        }
        else if (before is null || (_wasDenied && time.GetElapsedTime(_loggedInAt) >= s_loginInterval) || !await IsValidAsync(before.Token))
        {
            (_wasDenied, _loggedInAt) = (false, time.GetTimestamp());
            _lease = await LogInAsync(method);
            _renewalError = null;
        }

        if (before is null) _ = BackgroundTask.SuperviseAsync("Vault token renewal", _ => MaintainAsync(), time, logger, stop);
    }

    /// <summary>Makes <see cref="OpenAsync"/> log in again, because a token keeps the policies that its role had at the login.</summary>
    public void ReportDenial() => _wasDenied = true;

    /// <inheritdoc cref="VaultClient.SendAsync" path="/exception"/>
    public Task<VaultResponse> SendAsync(VaultRequest request) =>
        client.SendAsync(request, _lease?.Token ?? throw new VaultException("not logged in to Vault yet"));

    /// <summary>Sends a request that the minimal policy denies, and that signing does not depend on.</summary>
    public async Task SendOptionalAsync(VaultRequest request)
    {
        try
        {
            await SendAsync(request);
        }
        catch (VaultException ex) when (ex.Status != 0)
        {
            VaultLog.Skipped(logger, request.Path, ex.Message);
        }
    }

    private static TimeSpan ReadSeconds(DataNode node) =>
        TimeSpan.FromSeconds(uint.TryParse(node.Text, CultureInfo.InvariantCulture, out uint seconds) ? seconds : 0);

    private static string ReadCredential(string path)
    {
        try
        {
            return TextFile.Read(path).Trim() is { Length: > 0 } text
                ? text : throw new VaultException($"the Vault auth method's file {path} is empty");
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new VaultException($"cannot read the Vault auth method's file {path}: {GoErrors.Reason(ex)}");
        }
    }

    /// <summary>Returns null if the token never expires.</summary>
    private TimeSpan? GetTimeLeft(Lease lease) => lease.FullTtl == TimeSpan.Zero ? null
        : TimeSpan.FromTicks(Math.Max((lease.Ttl - time.GetElapsedTime(lease.ReadAt)).Ticks, 0));

    private async Task MaintainAsync()
    {
        var backoff = new Backoff(s_intervalMin, s_backoffMax);
        TimeSpan delay;
        do
        {
            string? error = await RefreshAsync();
            if (stop.IsCancellationRequested) return;
            _renewalError = error;
            TimeSpan left = GetTimeLeft(_lease!) ?? TimeSpan.MaxValue;
            delay = left == TimeSpan.Zero ? s_backoffMax : TimeSpan.FromTicks(
                Math.Clamp(left.Ticks / 2, s_intervalMin.Ticks, s_intervalMax.Ticks));
            if (error is null)
            {
                backoff.Reset();
                continue;
            }

            metrics.IncrCounter("mesh.ca.vault.token.renewal_failures");
            VaultLog.NotRenewed(logger, error);
            delay = TimeSpan.FromTicks(Math.Min(delay.Ticks, backoff.Next().Ticks));
        }
        while (await time.SleepAsync(delay, stop));
    }

    /// <summary>Renews the token, and logs in again if that leaves at most half of its TTL. Returns the error or null.</summary>
    private async Task<string?> RefreshAsync()
    {
        Lease lease = _lease!;
        if (GetTimeLeft(lease) is null) return null;
        string? error = lease.IsRenewable ? await ReplaceLeaseAsync(lease, RenewAsync(lease)) : null;
        lease = _lease!;
        return settings.AuthMethod is { } method && GetTimeLeft(lease) <= lease.FullTtl / 2
            ? await ReplaceLeaseAsync(lease, LogInAsync(method)) : error;
    }

    /// <summary>Stores the result of a request, unless <see cref="OpenAsync"/> has found another token meanwhile.</summary>
    private async Task<string?> ReplaceLeaseAsync(Lease current, Task<Lease> request)
    {
        try
        {
            Lease next = await request;
            if (_lease!.Token == current.Token) _lease = next;
            return null;
        }
        catch (VaultException ex)
        {
            return ex.Message;
        }
    }

    private async Task<Lease> RenewAsync(Lease lease)
    {
        long start = time.GetTimestamp();
        VaultResponse response = await client.SendAsync(
            VaultRequest.Put(_tokens, "renew-self", [new("increment", (long)lease.FullTtl.TotalSeconds)]), lease.Token);
        TimeSpan ttl = ReadSeconds(response.Json["auth"]["lease_duration"]);
        return lease with { ReadAt = start, Ttl = ttl, HasMaxTtl = lease.HasMaxTtl || ttl < lease.FullTtl };
    }

    private async Task<Lease> LookUpAsync(string token)
    {
        long start = time.GetTimestamp();
        VaultResponse response = await client.SendAsync(VaultRequest.Get(_tokens, "lookup-self"), token);
        response.Require("ttl");
        DataNode data = response.Data;
        bool isRenewable = data["renewable"].Boolean == true;
        // The lookup does not show a period that comes from a token role. A renewal reveals the maximum TTL of such a token.
        bool mayBePeriodic = ReadSeconds(data["period"]) > TimeSpan.Zero || data["role"].Text.Length > 0;
        bool hasMaxTtl = !isRenewable || !mayBePeriodic || ReadSeconds(data["explicit_max_ttl"]) > TimeSpan.Zero;
        return new Lease(start, ReadSeconds(data["ttl"]), ReadSeconds(data["creation_ttl"]), isRenewable, hasMaxTtl) { Token = token };
    }

    private async Task<bool> IsValidAsync(string token)
    {
        try
        {
            await LookUpAsync(token);
            return true;
        }
        catch (VaultException ex) when (ex.IsDenied)
        {
            return false;
        }
    }

    private async Task<Lease> LogInAsync(VaultAuthMethod method)
    {
        Task<KeyValuePair<string, object?>[]> reading = VaultTransport.Files.RunAsync(
            () => method.Files.Select(static file => new KeyValuePair<string, object?>(file.Field, ReadCredential(file.Path))).ToArray());
        await reading.WaitAtMostAsync(VaultRequest.DefaultTimeout, time, stop);
        if (!reading.IsCompleted) throw new VaultException("timed out reading the Vault auth method's files");
        var mount = new VaultMount("auth/" + method.MountPath, settings.Namespace);
        VaultRequest login = VaultRequest.Put(mount, "login", [.. method.Literals, .. await reading]);
        VaultResponse response = await client.SendAsync(login, token: "");
        string token = response.Require("client_token", section: "auth");
        if (!VaultSettings.IsHeaderValue(token)) throw new VaultException("Vault's login returned a malformed token");
        VaultLog.LoggedIn(logger, method.MountPath);
        return await LookUpAsync(token);
    }

    /// <param name="ReadAt">The timestamp at which <paramref name="Ttl"/> remained.</param>
    /// <param name="FullTtl">The TTL that the token was created with; zero if it never expires.</param>
    /// <param name="HasMaxTtl">Whether the token is known to expire despite renewals.</param>
    private sealed record Lease(long ReadAt, TimeSpan Ttl, TimeSpan FullTtl, bool IsRenewable, bool HasMaxTtl)
    {
        /// <summary>Not public, so that the record's generated text omits it.</summary>
        internal required string Token { get; init; }
    }
}
