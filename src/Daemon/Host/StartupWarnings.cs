using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Watch;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>The warnings of a start that follow from the configuration and the host. <c>agent -validate</c> prints them too.</summary>
internal static class StartupWarnings
{
    public static void LogForSources(LoadedConfig loaded, ILogger logger)
    {
        foreach (string warning in loaded.Warnings.Concat(EffectNotes.Describe(loaded))) logger.ConfigWarning(warning);
    }

    public static void LogForHost(AgentConfig config, ILogger logger)
    {
        DataOwner.WarnOnce(logger.ConfigWarning);
        if (!TlsShutdown.IsSupported) ProcessLog.NoTlsShutdown(logger, Environment.Version);
        if (!config.Server.Enabled) return;
        OpenFiles.OfProcess.WarnWhenFew(logger);
        if (!CurrentPlatform.IsTestedForServers) ProcessLog.UntestedPlatform(logger, CurrentPlatform.SystemName);
    }

    /// <summary>Logs what the agent's components would log as they start with a valid configuration.</summary>
    public static async Task LogForComponentsAsync(AgentConfig config, TimeProvider time, ILogger logger)
    {
        foreach (ServiceDefinition service in config.ServiceDefinitions) LogForService(service, service.Name, config, logger);
        foreach (CheckType check in config.CheckDefinitions) LogForCheck(check, check.Name, config, logger);
        if (AgentWatches.Read(config).Any(static watch => watch.Script is not null)) logger.WatchHandlerDeprecated();

        // The files of a join token do not exist before the first start.
        if (config.Acl.JoinToken is not null) return;
        var tls = AgentTls.Load(config, logger);
        // With automatic renewal, the configured certificate is only the first one, and may have expired.
        if (config.AutoRenew is not null) return;
        using var certificates = new CertificateWatch(tls, NoMetrics.Instance, time, logger, static () => { });
        await certificates.StartAsync();
    }

    private static void LogForService(ServiceDefinition service, string defaultId, AgentConfig config, ILogger logger)
    {
        string id = service.Id.Length > 0 ? service.Id : defaultId;
        foreach (CheckType check in ServiceRegistration.GetChecks(service)) LogForCheck(check, $"service:{id}", config, logger);
        if (service.Proxy is { } proxy && InactiveSettings.DescribeProxy($"service {id}", proxy) is { } inactive)
            logger.InactiveProxySettings(inactive);
        if (service.Connect?.SidecarService is { } sidecar) LogForService(sidecar, $"{id}-sidecar-proxy", config, logger);
    }

    private static void LogForCheck(CheckType check, string defaultId, AgentConfig config, ILogger logger)
    {
        string id = check.CheckId.Length > 0 ? check.CheckId : defaultId;
        TimeSpan intervalMin = CheckEnvironment.DefaultMinInterval, deregisterMin = config.Checks.DeregisterIntervalMin;
        if (IsBelow(check.IntervalNs, intervalMin)) logger.CheckIntervalTooShort(id, GoDuration.Format(intervalMin));
        if (IsBelow(check.DeregisterCriticalServiceAfterNs, deregisterMin))
            logger.DeregisterIntervalTooShort(id, GoDuration.Format(deregisterMin));

        static bool IsBelow(long nanoseconds, TimeSpan minimum) => nanoseconds > 0 && GoDuration.ToTimeSpan(nanoseconds) < minimum;
    }
}
