using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Agent.Certificates.Joining;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Admission;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Daemon.Watch;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Host;

/// <summary>Configuration checks that run at startup and in <c>validate</c>, but not when the configuration is merely loaded.</summary>
internal static class StartupChecks
{
    private const int MinProtocol = 2;
    private const int MaxProtocol = 3;

    /// <exception cref="ConfigException">The agent cannot run with this configuration.</exception>
    public static void Check(AgentConfig config)
    {
        if (config.StartError is { } obstacle) throw new ConfigException(obstacle);
        CheckDefaultPolicy(config.Acl);
        if (SystemLibraries.CheckOpenSsl() is { } missing) throw new ConfigException(missing);
        CheckProtocol(config.Node.Protocol);
        if (IntroTokens.Check(config.AutoConfig) is { } problem) throw new ConfigException(problem);
        if (InitialTokenRules.Check(config.Acl) is { } error) throw new ConfigException(error);
        // Load the certificates early: like Consul, the agent reports unusable certificates before other errors.
        if (config.Acl.JoinToken is null) _ = AgentTls.Load(config, NullLogger.Instance);
        else if (JoinStore.Check(config) is { } unusable) throw new ConfigException(unusable);
        if (ServerStorage.IsOnDisk(config)) DataDirectory.CheckVolume(config.Node.DataDir);
        if (!config.Server.Enabled) return;
        ServerStorage.CheckOwner(config);
        LastSeenFile.Check(config, TimeProvider.System);
    }

    /// <summary>Runs the checks of startup and of the agent's components, without creating files or opening sockets.</summary>
    /// <returns>The errors. TLS files may be provisioned later, so <see cref="ConfigPreflight"/> only warns about them.</returns>
    public static string[] DryRun(AgentConfig config)
    {
        Action[] checks =
        [
            () => AgentLogging.Parse(config.Logging),
            () => CheckDefaultPolicy(config.Acl),
            () => CheckProtocol(config.Node.Protocol),
            () => NodeIdFile.CheckConfigured(config.Node),
            () => MetricSinks.CheckAddresses(config.Telemetry),
            () => PoolKeyring.CheckKey(config.Gossip.EncryptKey),
            () => _ = new DnsSettings(config),
            () => AgentWatches.Read(config),
            () => CheckTlsVersion(config.Tls),
            () => CheckTlsVersion(config.Tls.ForHttps()),
        ];
        string[] errors = [.. checks.Select(FindError).OfType<string>().Distinct()];
        if (errors.Length > 0 || NamesFiles(config.Tls) || NamesFiles(config.Tls.ForHttps())) return errors;
        return FindError(() => AgentTls.Load(config, NullLogger.Instance)) is { } tls ? [tls] : [];
    }

    private static string? FindError(Action check)
    {
        try
        {
            check();
            return null;
        }
        catch (ConfigException ex)
        {
            return ex.Message;
        }
    }

    private static bool NamesFiles(TlsConfig tls) => tls.CaFile.Length + tls.CaPath.Length + tls.CertFile.Length + tls.KeyFile.Length > 0;

    private static void CheckTlsVersion(TlsConfig tls) =>
        _ = TlsSource.TryLoad(new TlsSettings { MinVersion = tls.MinVersion }, NullLogger.Instance, out string? error)
            ?? throw new ConfigException(error!);

    private static void CheckDefaultPolicy(AclConfig acl)
    {
        if (acl.DefaultPolicy is not ("allow" or "deny"))
            throw new ConfigException($"unexpected ACL default policy value of \"{acl.DefaultPolicy}\"");
    }

    private static void CheckProtocol(int version)
    {
        if (version is >= MinProtocol and <= MaxProtocol) return;
        string direction = version < MinProtocol ? "low" : "high";
        throw new ConfigException($"Protocol version '{version}' too {direction}. Must be in range: [{MinProtocol}, {MaxProtocol}]");
    }
}
