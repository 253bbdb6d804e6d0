using Consul.Fast.Daemon.Server;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Creates states that the API of this release does not.</summary>
internal static class DirectWrites
{
    /// <returns>The error, or null.</returns>
    public static async Task<string?> ApplyAsync<T>(this ClusterAgent leader, T request)
        where T : class, ICommandRequest =>
        ProposalError.Describe(await new CommandProposer(leader.Server.Consensus).ProposeAsync(request));
}
