using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>The result of an alias check: the worst status among the aliased checks, which are added one at a time.</summary>
internal struct AliasHealth(string outputWithoutChecks)
{
    public const string AllPassing = "All checks passing.";
    public const string NoChecks = "No checks found.";

    public string Status { get; private set; } = CheckStatus.Passing;

    public string Output { get; private set; } = outputWithoutChecks;

    /// <param name="serviceId">Empty if the check aliases only the node.</param>
    /// <param name="node">The node name from the check definition; empty for the local node.</param>
    public static string Missing(string serviceId, string node) =>
        serviceId.Length == 0 ? $"Node {node} could not be found" : $"Service {serviceId} could not be found on node {node}";

    public void Add(string name, string status, string output)
    {
        if (status is CheckStatus.Critical or CheckStatus.Warning)
        {
            if (Status == status || Status == CheckStatus.Critical) return;
            Status = status;
            Output = $"Aliased check {GoText.Quote(name)} failing: {output}";
        }
        else if (Status == CheckStatus.Passing)
        {
            Output = AllPassing;
        }
    }
}
