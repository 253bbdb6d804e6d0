namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// Seeds that once failed, or that expose a bug if it is reintroduced. Changes to the simulator or the core alter what a seed does over
/// time, so bugs that can be expressed as a source replacement are also kept in <see cref="Mutations.Defects"/>.
/// </summary>
public class RegressionSeeds
{
    public static TheoryData<string, ulong, string> Seeds => new()
    {
        { "2+1m", 40, "a change of the servers left before it was on the leader's disk, and nobody could win any more" },
        { "3+2m", 95, "the same with spare servers" },
        { "3+2m", 2318, "the same, by a leader that took its own vote away" },
        { "3+2m", 4564, "the same, two changes in a row" },
        { "3+2m", 1927, "a leader of the past changes the servers after a commit that others had made before" },
        { "3+0x", 4186, "messages from before the repair unseat a leader after it" },
        { "3+0r", 112, "a read of a restored state that was lost with its leader" },
        { "3+0r", 1679, "a server that gave up its log for another past voted for one that had less" },
        { "5+0r", 233, "a snapshot that is there already is taken over again" },
        { "5+0r", 2010, "the same under another leader" },
        { "3+2mxr", 2606, "a server that gave up its log for another past stood for election with less" },
        { "3+2mxr", 40, "a change of the servers before anything after a restore was committed" },
        { "3+2mxr", 82, "a change of the servers while a snapshot is restored" },
        { "3+0", 50, "a read that a round from before it would confirm" },
        { "3+0", 62, "a read that nobody would confirm" },
        { "2+2m", 1135, "a failed write took the removal of the last peer with it, and the leader went on in its term" },
        { "3+0xds", 10, "a former leader that returned with older data got the votes of its old term again" },
        { "3+0xds", 38, "a stopping server that would accept a leadership transfer" },
        { "3+0xds", 72, "a stopping server that would abstain, although the only willing voter is behind" },
        { "3+0as", 27, "a second server at a candidate's address won the same term" },
        { "5+0ao", 16, "a candidate dialed its own address, and counted its vote twice" },
        { "5+0a", 210, "a removed server replied for a voter, and a committed entry was lost" },
        { "5+0a", 801, "the same after the removed server had restarted" },
        { "5+0w", 1163, "a wiped server with only the first entry passed for the founder of a new cluster" },
    };

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Seed_passes(string shape, ulong seed, string because)
    {
        if (new SimRun(seed, SimShape.Parse(shape)).Execute() is { } failure) Assert.Fail($"{because}: {failure}");
    }
}
