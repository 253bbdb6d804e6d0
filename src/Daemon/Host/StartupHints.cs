using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>The addresses and the command to try that end the log of a start.</summary>
internal static class StartupHints
{
    private const string DefaultAddress = "http://127.0.0.1:8500";

    private static readonly TimeSpan s_registrationWait = TimeSpan.FromSeconds(1);

    /// <summary>A development agent first waits for its registration, so that the hints stay at the end of the screen.</summary>
    public static async Task LogAsync(AgentProcessContext context, IAgentProcess process, ILogger logger)
    {
        AgentConfig config = context.Config;
        if (config.Node.DevMode) logger.StoresNothing();
        if (config.Addresses.Http is not [var http, ..]) return;
        if (config.Node.DevMode)
            await process.Registered.WaitAsync(s_registrationWait, context.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        string address = http.EndPoint is { } endPoint ? $"http://{GetLocal(endPoint)}" : $"unix://{http.UnixPath}";
        logger.ServesApi(address);
        if (config.Ui.IsServed && http.EndPoint is not null) logger.ServesUi(address + config.Ui.ContentPath);
        if (config.Addresses.Dns is [var dns, ..]) logger.ServesDns(GetLocal(dns));
        string flags = address == DefaultAddress ? "" : $" -http-addr={ShellText.Quote(address)}";
        logger.TryCommand($"consul-fast {(context.Demo ? "catalog services" : "members")}{flags}");
    }

    /// <summary>Returns the address at which a program on this host reaches a listener.</summary>
    private static IPEndPoint GetLocal(IPEndPoint listener) => new(
        listener.Address.Equals(IPAddress.Any) ? IPAddress.Loopback
            : listener.Address.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback : listener.Address,
        listener.Port);
}
