namespace Consul.Fast.Daemon.Config;

/// <summary>How often autopilot runs.</summary>
/// <param name="Update">The interval between server health checks.</param>
/// <param name="Reconcile">The interval between rounds of promotions and removals.</param>
internal sealed record AutopilotIntervals(TimeSpan Update, TimeSpan Reconcile)
{
    private static readonly AutopilotIntervals Default = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(10));

    public static AutopilotIntervals Create(AgentConfig config) =>
        config.Node.DevMode ? Default with { Update = TimeSpan.FromMilliseconds(10) } : Default;
}
