using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Text;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <content>The background work: initialization, repair and renewal, which are one check, and the pruning of old certificates.</content>
internal sealed partial class CertificateAuthority
{
    /// <summary>The interval for pruning, and the longest interval between two checks.</summary>
    private static readonly TimeSpan s_maintenanceInterval = TimeSpan.FromHours(1);

    /// <summary>Applies after a failed check, and between checks while signing requests keep failing.</summary>
    private static readonly BackoffPolicy s_checkBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(32));

    /// <param name="isChecked">Whether the term's first check has already run.</param>
    private async Task MaintainAsync(CaTerm term, bool isChecked)
    {
        TimeProvider time = context.Server.Time;
        // The leader loop, which starts this loop, must not run any part of a login.
        await Task.Yield();
        for (int attempts = 0; !term.Ended.IsCancellationRequested; isChecked = false)
        {
            DateTimeOffset start = context.Now;
            if (!isChecked) await CheckAsync(term);
            bool hasFailed = term.Error is not null;
            await time.SleepAsync(s_checkBackoff.GetDelay(++attempts, chance: 0), term.Ended);
            if (hasFailed) continue;
            long idleSince = time.GetTimestamp();
            string? signingError = await term.WaitForCheckAsync(GetCheckDelay(term, start));
            if (signingError is not null) ConnectLog.NotSigned(logger, signingError);
            if (signingError is null || time.GetElapsedTime(idleSince) > s_checkBackoff.Max) attempts = 0;
        }
    }

    /// <summary>An intermediate that was already due when a check issued it has been cut short, so renewing it again can wait.</summary>
    private TimeSpan GetCheckDelay(CaTerm term, DateTimeOffset lastCheck) => term.Active?.RenewalDue is { } due && due > lastCheck
        ? TimeSpan.FromTicks(Math.Clamp((due - context.Now).Ticks, 0, s_maintenanceInterval.Ticks)) : s_maintenanceInterval;

    /// <summary>Initializes the CA or repairs its provider, and renews the intermediate after half of its lifetime.</summary>
    private async ValueTask CheckAsync(CaTerm term)
    {
        // A secondary datacenter can do nothing until it has the primary's roots.
        if (!context.IsPrimary && term.PrimaryRoots.FindActive() is null) return;
        string? error = await term.RunAsync(async () => await NormalizeRootsAsync(term)
            ?? await (context.IsPrimary ? InitializePrimaryAsync(term) : AdoptAsync(term))
            ?? await RenewAsync(term) ?? await CheckSigningAsync(term));
        term.Error = error;
        if (error is null || term.Ended.IsCancellationRequested) return;
        if (term.Active is null) ConnectLog.NotInitialized(logger, error);
        else ConnectLog.CheckFailed(logger, error);
    }

    private async ValueTask<string?> RenewAsync(CaTerm term)
    {
        DateTimeOffset now = context.Now;
        if (term.Active is not { } active || (now < active.RenewalDue && !active.HasInvalidIntermediate(now))) return null;
        string? error = await ReplaceIntermediateAsync(term, active, SignerChoice.Renewal);
        if (error is null) ConnectLog.IntermediateRenewed(logger);
        return error is null ? null : "error renewing intermediate certs: " + error;
    }

    private ValueTask<string?> ReplaceIntermediateAsync(CaTerm term, ActiveCa active, SignerChoice choice) => context.IsPrimary
        ? InstallAsync(term, active.Provider, context.State.ActiveCaRoot!, change: null, choice)
        : SignUnderPrimaryAsync(term, active.Provider, change: null, choice);

    /// <summary>Earlier releases stored a configured root as it was written, even if proxies could not read it.</summary>
    private async ValueTask<string?> NormalizeRootsAsync(CaTerm term)
    {
        var roots = context.State.CaRoots(watches: null);
        CARoot[] normalized = [.. roots.Value.Select(static root => root with { RootCert = PemText.Normalize(root.RootCert) })];
        return normalized.SequenceEqual(roots.Value) ? null
            : (await term.ApplyAsync(new CARequest { Op = CARequest.SetRoots, Index = roots.Index, Roots = normalized })).Error;
    }

    private async Task PruneAsync(CancellationToken leading)
    {
        while (await context.Server.Time.SleepAsync(s_maintenanceInterval, leading))
        {
            if (_term is { } term && await term.RunAsync(() => PruneAsync(term)) is { } error) ConnectLog.NotPruned(logger, error);
        }
    }

    /// <summary>Removes expired intermediates, and roots that were rotated out so long ago that all their leaves have expired.</summary>
    private async ValueTask<string?> PruneAsync(CaTerm term)
    {
        RpcResult<ProviderSettings> settings = ProviderSettings.Read(context.State.CaConfiguration(watches: null)?.Config);
        if (settings.Error is { } error) return error;
        var roots = context.State.CaRoots(watches: null);
        DateTime now = context.Server.Retention.GetUtcNow();
        GoTime limit = GoTime.From(now - (settings.Value.LeafLifetime * 2));
        CARoot[] retained = [.. roots.Value.Where(root => root.Active || root.RotatedOutAt.IsZero || !root.RotatedOutAt.IsBefore(limit))];
        foreach (CARoot old in roots.Value.Except(retained)) ConnectLog.RootPruned(logger, old.Id);
        retained = [.. retained.Select(root => RootRecord.WithoutExpired(root, now))];
        if (retained.SequenceEqual(roots.Value)) return null;
        return (await term.ApplyAsync(new CARequest { Op = CARequest.SetRoots, Index = roots.Index, Roots = retained })).Error;
    }
}
