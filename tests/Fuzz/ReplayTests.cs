using Consul.Fast.EndToEnd.Tests;
using Consul.Fast.Fuzz.Engine;
using Consul.Fast.Fuzz.Targets;

namespace Consul.Fast.Fuzz;

public sealed class ReplayTests
{
    [RootFact]
    public async Task Past_findings_stay_fixed()
    {
        string[] inputs = Directory.GetFiles(Path.Combine(Checkout.Root(), "tests/Fuzz/Vectors"), "*", SearchOption.AllDirectories);
        Assert.NotEmpty(inputs);
        (int exitCode, string output) = await Replay.RunInSandboxAsync(inputs);
        Assert.True(exitCode == 0, output);
    }

    /// <summary>The seeds come from the data of other projects, which may move.</summary>
    [Fact]
    public void Every_target_has_seeds() => Assert.All(TargetList.Names, static name => Assert.NotEmpty(TargetList.Find(name).ReadSeeds()));

    /// <summary>No test vector has this method, so its seed comes from its declaration, which reflection finds.</summary>
    [Fact]
    public void Declared_methods_have_seeds() =>
        Assert.Contains("Catalog.Deregister", RpcCodecs.ReadRequests().Select(static request => request.Method));
}
