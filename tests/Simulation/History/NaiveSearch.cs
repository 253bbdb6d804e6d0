using Consul.Fast.Tests.Harness.History;

namespace Consul.Fast.Simulation.Tests.History;

/// <summary>A brute-force linearizability check that tries every order. Only for a handful of operations.</summary>
internal static class NaiveSearch
{
    public static bool IsLinearizable(Operation[] history) => Search([.. history], null);

    private static bool Search(List<Operation> left, string? value)
    {
        if (left.All(o => o.IsUnknown)) return true;
        foreach (Operation operation in left)
        {
            if (left.Any(o => o.Returned < operation.Invoked)) continue;
            List<Operation> rest = [.. left.Where(o => !ReferenceEquals(o, operation))];
            if (operation.Kind == OperationKind.Read)
            {
                if ((operation.IsUnknown || operation.Value == value) && Search(rest, value)) return true;
            }
            else if (operation.Kind == OperationKind.Write)
            {
                if (Search(rest, operation.Value)) return true;
            }
            else if ((operation.Expected == value) == operation.Succeeded)
            {
                if (Search(rest, operation.Succeeded ? operation.Value : value)) return true;
            }
        }

        return false;
    }
}
