using System.ServiceProcess;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Hosting.WindowsServices;

namespace Consul.Fast.Daemon.Host;

/// <summary>Runs the agent under the Windows service manager. As in Consul, a stop request has the effect of Ctrl-C.</summary>
internal static class WindowsService
{
    /// <summary>Runs a command: as a service if it is the agent and the service manager started it, and otherwise directly.</summary>
    public static Task<int> RunAsync(string[] args, Func<Task<int>> command) =>
        // The first condition is a constant in a native build, which removes the service libraries on other systems.
        OperatingSystem.IsWindows() && args is ["agent", ..] ? RunOnWindowsAsync(command) : command();

    private static Task<int> RunOnWindowsAsync(Func<Task<int>> agent)
    {
        if (!WindowsServiceHelpers.IsWindowsService()) return agent();
        var service = new AgentService(agent);
        // Blocks until the service has stopped, and disposes it.
        ServiceBase.Run(service);
        return service.Exited;
    }

    private sealed class AgentService : ServiceBase
    {
        /// <summary>Covers the timeout of a graceful leave, and the shutdown after it.</summary>
        private static readonly TimeSpan s_stopTime = TimeSpan.FromSeconds(30);

        private readonly Func<Task<int>> _agent;
        private bool _isStopping;

        public AgentService(Func<Task<int>> agent)
        {
            _agent = agent;
            // The service manager ignores the name of a service that has its own process.
            ServiceName = "consul-fast";
            CanShutdown = true;
            AutoLog = false;
        }

        public Task<int> Exited { get; private set; } = Task.FromResult(Cli.ExitCode.Error);

        protected override void OnStart(string[] args)
        {
            Exited = Task.Run(_agent);
            _ = ReportExitAsync();
        }

        protected override void OnStop()
        {
            RequestAdditionalTime(s_stopTime);
            StopAgent();
        }

        protected override void OnShutdown() => StopAgent();

        private void StopAgent()
        {
            Volatile.Write(ref _isStopping, true);
            ProcessSignals.Interrupt();
            Exited.Wait();
        }

        /// <summary>Reports an agent that exits without a stop request: after an error, or after <c>leave</c>.</summary>
        private async Task ReportExitAsync()
        {
            int exitCode = await Exited.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            if (Interlocked.Exchange(ref _isStopping, true)) return;
            ExitCode = exitCode;
            Stop();
        }
    }
}
