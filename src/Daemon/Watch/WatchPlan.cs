namespace Consul.Fast.Daemon.Watch;

/// <summary>A runnable watch: its query, datacenter and token.</summary>
/// <param name="Datacenter">The datacenter to query, or empty for the agent's datacenter.</param>
internal sealed record WatchPlan(string Type, string Datacenter, string Token, WatchQuery Query)
{
    /// <summary>Consumes the parameters and builds a plan. Throws <see cref="WatchException"/> if they are invalid.</summary>
    /// <param name="others">Parameters that the caller handles, which are not reported as invalid.</param>
    public static WatchPlan Read(WatchParameters parameters, params string[] others)
    {
        // Consume the token first, so that it never appears in an error message.
        string token = parameters.Text("token");
        string datacenter = parameters.Text("datacenter");
        string type = parameters.Text("type");
        if (type.Length == 0) throw new WatchException("Watch type must be specified");
        WatchQuery query = WatchQuery.Create(type, parameters);
        string[] unknown = [.. parameters.Left.Except(others)];
        if (unknown.Length > 0) throw new WatchException($"Invalid parameters: [{string.Join(' ', unknown)}]");
        return new WatchPlan(type, datacenter, token, query);
    }
}
