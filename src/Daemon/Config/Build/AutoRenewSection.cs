using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Reads and validates the <c>auto_renew</c> block.</summary>
internal static class AutoRenewSection
{
    private static readonly TimeSpan s_minLifetime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_maxLifetime = TimeSpan.FromHours(87_600);

    /// <summary>Returns null if automatic renewal is disabled.</summary>
    public static AutoRenewConfig? Read(ConfigReader reader) => reader.Flag("auto_renew.enabled")
        ? new AutoRenewConfig(reader.Text("auto_renew.issuer_file"), reader.Duration("auto_renew.lifetime")) : null;

    /// <exception cref="ConfigException">The block conflicts with other settings.</exception>
    public static void Check(AgentConfig config)
    {
        if (config.AutoRenew is not { } renewal) return;
        string? error = config switch
        {
            { Node.DevMode: true } => "auto_renew cannot be used in dev mode, which has no data directory",
            { GetsCertificateFromServers: true } => "auto_renew cannot be combined with auto_encrypt.tls or auto_config.enabled",
            { Tls: { CaFile: "" } or { CertFile: "" } or { KeyFile: "" } } => "auto_renew requires ca_file, cert_file and key_file",
            { Server.Enabled: true, Acl.JoinToken: null } when renewal.IssuerFile.Length == 0 =>
                "auto_renew.issuer_file is required on a server; \"consul-fast init renew\" creates it",
            { Server.Enabled: false } when renewal.IssuerFile.Length > 0 =>
                "auto_renew.issuer_file can only be used on a server, because its key can issue server certificates",
            _ when renewal.Lifetime < s_minLifetime || renewal.Lifetime > s_maxLifetime =>
                "auto_renew.lifetime must be between 10s and 87600h",
            _ => null,
        };
        if (error is not null) throw new ConfigException(error);
    }
}
