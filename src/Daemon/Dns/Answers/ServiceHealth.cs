using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Filters service instances by health and computes their SRV weights.</summary>
internal static class ServiceHealth
{
    /// <summary>Filters out critical instances, including those in maintenance mode, which is also a critical check.</summary>
    /// <param name="onlyPassing">Whether instances with warnings are filtered out too.</param>
    public static IReadOnlyList<CheckServiceNode> Usable(IReadOnlyList<CheckServiceNode> instances, bool onlyPassing)
    {
        List<CheckServiceNode>? usable = null;
        for (int i = 0; i < instances.Count; i++)
        {
            bool isUsable = IsUsable(instances[i], onlyPassing);
            if (isUsable) usable?.Add(instances[i]);
            else usable ??= [.. instances.Take(i)];
        }

        return usable ?? instances;
    }

    public static ushort Weight(CheckServiceNode instance)
    {
        ServiceWeights weights = instance.Service.Weights ?? ServiceWeights.Default;
        long weight = weights.Passing;
        for (int i = 0; i < instance.Checks.Count; i++)
        {
            string status = instance.Checks[i].Status;
            if (status == CheckStatus.Critical) return 0;
            if (status == CheckStatus.Warning) weight = weights.Warning;
            else if (status != CheckStatus.Passing) return 1;
        }

        return (ushort)weight;
    }

    private static bool IsUsable(CheckServiceNode instance, bool onlyPassing)
    {
        for (int i = 0; i < instance.Checks.Count; i++)
        {
            string status = instance.Checks[i].Status;
            if (status == CheckStatus.Critical || (onlyPassing && status != CheckStatus.Passing)) return false;
        }

        return true;
    }
}
