namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Collects failed checks, so that one run names every affected route.</summary>
internal sealed class Violations
{
    private const int LengthMax = 1500;

    private readonly List<string> _found = [];

    public void AddIf(bool isViolated, string subject, string evidence = "")
    {
        if (isViolated) _found.Add($"{subject}: {evidence[..Math.Min(evidence.Length, LengthMax)]}");
    }

    public void AssertNone() => Assert.True(_found.Count == 0, string.Join('\n', _found.Distinct()));
}
