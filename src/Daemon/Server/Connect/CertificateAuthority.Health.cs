using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Server.Connect;

/// <content>The CA's condition, for <c>doctor</c> and the metrics.</content>
internal sealed partial class CertificateAuthority
{
    private static readonly TimeSpan s_gaugeInterval = TimeSpan.FromSeconds(5);

    /// <summary>A root is never renewed, so an operator needs time to rotate it.</summary>
    private static readonly TimeSpan s_rootWarningTime = TimeSpan.FromDays(30);

    /// <summary>Returns the leader's view of the CA, with each message on one line. Never contacts the provider.</summary>
    public CaHealth GetHealth()
    {
        if (_term is not { } term) return default;
        if (term.Active is not { } active) return new CaHealth(ToLine(term.Error));
        CaHealth provider = active.Provider.Health;
        TimeSpan rootLeft = active.RootExpiry - context.Now;
        string? expired = rootLeft <= TimeSpan.Zero ? "the root certificate has expired; rotate it with ForceWithoutCrossSigning"
            : active.SignerExpiry <= context.Now ? $"the intermediate certificate has expired; {term.Error ?? "it will be renewed"}" : null;
        string? expiring = rootLeft > s_rootWarningTime ? null
            : $"the root certificate expires in {GoDuration.Format(TimeSpan.FromMinutes((long)rootLeft.TotalMinutes))}; rotate it";
        string[] warnings = [.. new[] { provider.Warning, term.Error, expiring, DescribeOlderServers() }.OfType<string>()];
        return provider with
        {
            Error = ToLine(expired ?? provider.Error),
            Warning = warnings.Length == 0 ? null : ToLine(string.Join("; ", warnings)),
        };
    }

    private static string? ToLine(string? text) =>
        text is null ? null : string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    /// <summary>A cluster that came from Consul uses Vault at any state level, so a member may run an older version.</summary>
    private string? DescribeOlderServers()
    {
        if (context.State.CaConfiguration(watches: null)?.Provider != CaProviders.Vault) return null;
        string[] names =
        [
            .. context.Options.Servers().Where(static server => !server.HasVaultProvider)
                .Select(static server => server.NameAndVersion).Order(StringComparer.Ordinal),
        ];
        return names.Length == 0 ? null : $"{string.Join(", ", names)} could not use the Vault provider as the leader; upgrade first";
    }

    private async Task ReportAsync(CancellationToken leading)
    {
        do Report(Active);
        while (await context.Server.Time.SleepAsync(s_gaugeInterval, leading));
        Report(active: null);
    }

    private void Report(ActiveCa? active)
    {
        IMetrics metrics = context.Server.Metrics;
        metrics.SetGauge("mesh.active-root-ca.expiry", (active?.RootExpiry - context.Now)?.TotalSeconds ?? double.NaN);
        metrics.SetGauge("mesh.active-signing-ca.expiry", (active?.SignerExpiry - context.Now)?.TotalSeconds ?? double.NaN);
        metrics.SetGauge("mesh.ca.vault.token.ttl", active?.Provider.Health.TokenTtl?.TotalSeconds ?? double.NaN);
    }
}
