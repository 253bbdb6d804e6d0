namespace Consul.Fast.Simulation.Tests.Raft.Mutations;

/// <summary>A bug deliberately injected into the Raft core.</summary>
/// <param name="Name">A description of the bug.</param>
/// <param name="File">The file to mutate, in the core's folder.</param>
/// <param name="Old">The source text to replace. Must occur exactly once in the file.</param>
/// <param name="New">The replacement text.</param>
/// <param name="Shapes">The cluster shapes that expose the bug.</param>
/// <param name="FirstSeed">Where the search starts, for a bug that only one run in thousands exposes.</param>
internal sealed record Mutation(string Name, string File, string Old, string New, string Shapes = "3+0", ulong FirstSeed = 1)
{
    public override string ToString() => Name;
}
