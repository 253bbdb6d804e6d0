using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Server.Connect;

/// <content>The CA's condition, for <c>doctor</c> and the metrics.</content>
internal sealed partial class CertificateAuthority
{
    private static readonly TimeSpan s_gaugeInterval = TimeSpan.FromSeconds(5);

    /// <summary>A new root is not backdated, so it starts in the future for a successor whose clock is slightly behind.</summary>
    private static readonly TimeSpan s_rootStartTolerance = TimeSpan.FromMinutes(1);

    /// <summary>Returns the leader's view of the CA, with each message on one line. Never contacts the provider.</summary>
    public CaHealth GetHealth()
    {
        if (_term is not { } term) return default;
        if (term.Active is not { } active) return new CaHealth(ToLine(AddIgnoredSettings(term.Error)));
        CaHealth provider = active.Provider.Health;
        string? expiring = active.RootExpiry - context.Now > ExpiryKind.MeshRoot.Notice ? null
            : $"{ConnectCaMethods.RootName} expires at {active.RootExpiry:u}; rotate it";
        string[] warnings = [.. new[] { provider.Warning, term.Error, expiring }.OfType<string>()];
        return provider with
        {
            Error = ToLine(DescribeInvalidCertificate(active, term.Error) ?? AddIgnoredSettings(provider.Error ?? term.SigningError)),
            Warning = warnings.Length == 0 ? null : ToLine(string.Join("; ", warnings)),
        };
    }

    /// <summary>Returns the error for a request that needs the CA while <see cref="Active"/> is null. It starts like Consul's.</summary>
    public string DescribeUninitialized() =>
        "CA is uninitialized and unable to sign certificates yet: " + (ToLine(_term?.Error) ?? "the leader is still initializing it");

    private string? AddIgnoredSettings(string? error) =>
        error is not null && DescribeIgnoredSettings() is { } ignored ? $"{error}; {ignored}" : error;

    /// <summary>Only a cluster's first leader stores the settings from its configuration files.</summary>
    private string? DescribeIgnoredSettings() => context.State.CaConfiguration(watches: null) is { } stored
        && InitialCaConfiguration.FindIgnored(context.Server.Config.Connect, stored) is [_, ..] keys
            ? $"ignoring {string.Join(", ", keys)} in this server's configuration, because the cluster has stored other CA settings"
            : null;

    /// <summary>A root is never replaced automatically, because the wrong clock may be this server's.</summary>
    private string? DescribeInvalidCertificate(ActiveCa active, string? renewalError)
    {
        DateTimeOffset now = context.Now;
        if (active.RootExpiry <= now) return $"{ConnectCaMethods.RootName} has expired; rotate it";
        if (active.RootStart > now + s_rootStartTolerance)
            return $"{ConnectCaMethods.RootName} is not valid before {active.RootStart:u}; if this server's clock is correct, rotate it";
        if (!active.HasInvalidIntermediate(now)) return null;
        string problem = now < active.SignerStart ? "is not valid yet" : "has expired";
        return $"the intermediate certificate {problem}; {renewalError ?? "it will be renewed"}";
    }

    private static string? ToLine(string? text) =>
        text is null ? null : string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    private async Task ReportAsync(CancellationToken leading)
    {
        do
        {
            Report(Active);
            // The timer of the next check does not follow a step of the wall clock.
            if (_term is { Error: null, Active: { } active } term && active.HasInvalidIntermediate(context.Now)) term.RequestCheck();
        }
        while (await context.Server.Time.SleepAsync(s_gaugeInterval, leading));
        Report(active: null);
    }

    private void Report(ActiveCa? active)
    {
        IMetrics metrics = context.Server.Metrics;
        metrics.SetGauge(ExpiryKind.MeshRoot.Gauge, (active?.RootExpiry - context.Now)?.TotalSeconds ?? double.NaN);
        metrics.SetGauge(ExpiryKind.MeshIntermediate.Gauge, (active?.SignerExpiry - context.Now)?.TotalSeconds ?? double.NaN);
        metrics.SetGauge(ExpiryKind.VaultToken.Gauge, active?.Provider.Health.TokenTtl?.TotalSeconds ?? double.NaN);
    }
}
