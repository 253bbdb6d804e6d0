using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server.Import.Core;
using Consul.Fast.Storage.Import.Core;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Server.Import;

/// <summary>Tests single decisions and their messages. The local server is s2, and its log ends at term 5, index 100.</summary>
public sealed class ImportAgreementTests
{
    private static readonly ConsulPosition s_own = new(5, 100, 50);

    [Theory]
    [InlineData("c,4,900,800", "c,5,99,90", true)]
    [InlineData("c,5,100,50", "c,5,100,49", true)]
    [InlineData("c,5,100,50", "o,5,100,99", true)]
    [InlineData("c,5,100,50", "c,5,100,50", false)]
    [InlineData("c,5,100,51", "c,1,1,0", false)]
    [InlineData("c,6,10,0", "c,1,1,0", false)]
    [InlineData("o,5,101,0", "c,1,1,0", false)]
    [InlineData("r,1,1,0", "c,1,1,0", false)]
    public void Only_the_highest_rank_imports(string first, string third, bool imports) =>
        Assert.Equal(imports, Create().Decide([CreatePeer("s1", first), CreatePeer("s3", third)]) is ImportStep.Import);

    [Fact]
    public void Wait_names_the_servers()
    {
        ImportPeer empty = CreatePeer("s1", ""), stopped = CreatePeer("s3", "c,1,1,0") with { IsAlive = false };
        Assert.Contains("missing: s1 (last at s1:8300), s3 (last at s3:8300). ", Wait().Reason, StringComparison.Ordinal);
        Assert.Contains("missing: s1 (runs without Consul's data), s3 (stopped). ", Wait(empty, stopped).Reason, StringComparison.Ordinal);
        ImportStep.Wait consul =
            Wait(CreatePeer("s1", "c,1,1,0"), CreatePeer("s3", "c,1,1,0"), CreatePeer("s4", "") with { IsConsul = true });
        Assert.Equal("Consul is still running on s4; replace every server, with its data directory", consul.Reason);
        consul = Wait(CreatePeer("s1", "") with { IsConsul = true, IsCompatibleConsul = true });
        Assert.Contains("Migrate without an outage", consul.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Newer_log_follows_only_after_a_quorum_of_its_voters()
    {
        Assert.IsType<ImportStep.Follow>(Create().Decide([CreatePeer("s1", "m,5,100,0", "x")]));
        Assert.Equal(WaitCause.OlderImport, Wait(CreatePeer("s1", "m,5,99,0", "x"), CreatePeer("s4", "m,5,99,0", "x")).Cause);
        Assert.Equal(WaitCause.OlderImport, Wait(CreatePeer("s1", "m,5,99,0", "x"), CreatePeer("s3", "m,5,99,0", "y")).Cause);
        Assert.Equal(
            new ImportStep.Follow(CreatePeer("s1", "m,5,99,0", "x"), new ConsulPosition(5, 99, 0)),
            Create().Decide([CreatePeer("s1", "m,5,99,0", "x"), CreatePeer("s3", "m,5,99,0", "x")]));
    }

    [Fact]
    public void Importer_is_not_followed_before_it_has_stored_the_state() =>
        Assert.Equal(WaitCause.OtherImporter, Wait(CreatePeer("s1", "i,1,1,0", "x"), CreatePeer("s3", "c,1,1,0")).Cause);

    [Fact]
    public void Only_a_returning_server_joins_a_cluster_without_an_import()
    {
        var returning = new ImportAgreement("s2", s_own, configuration: null);
        Assert.Equal(WaitCause.OtherCluster, Wait(CreatePeer("new", "", "x")).Cause);
        Assert.IsType<ImportStep.Follow>(returning.Decide([CreatePeer("new", "", "x")]));
        Assert.Equal(WaitCause.ClusterMissing, Assert.IsType<ImportStep.Wait>(returning.Decide([])).Cause);
    }

    [Fact]
    public void Leader_that_removed_itself_yields_once_its_voters_are_present()
    {
        var removed = new ImportAgreement("s2", s_own, ModelReplica.CreateConfiguration(["s1", "s3"]));
        Assert.Equal("o,5,100,50", removed.GetTag([CreatePeer("s1", "c,5,98,0")]).ToString());
        Assert.Equal("o,5,99,0", removed.GetTag([CreatePeer("s1", "c,5,98,0"), CreatePeer("s3", "c,5,99,0")]).ToString());
    }

    [Fact]
    public void Tag_is_read_as_written() => Gen.Select(Gen.Enum<ImportRole>(), Gen.ULong, Gen.ULong, Gen.ULong).Holds(
        static (role, term, index, snapshot) =>
        {
            var tag = new ImportTag(role, new ConsulPosition(term, index, snapshot));
            Assert.Equal(tag, ImportTag.Parse(tag.ToString()));
            Assert.Equal(tag, ImportTag.Parse($"{tag},later"));
        });

    [Theory]
    [InlineData("")]
    [InlineData("c,1,2")]
    [InlineData("x,1,2,3")]
    [InlineData("cc,1,2,3")]
    [InlineData("c,-1,2,3")]
    [InlineData("c,1,18446744073709551616,3")]
    public void Malformed_tag_is_ignored(string text) => Assert.Null(ImportTag.Parse(text));

    private static ImportAgreement Create() => new("s2", s_own, ModelReplica.CreateConfiguration(["s1", "s2", "s3"]));

    private static ImportStep.Wait Wait(params ImportPeer[] peers) => Assert.IsType<ImportStep.Wait>(Create().Decide(peers));

    private static ImportPeer CreatePeer(string name, string tag, string cluster = "") =>
        new(name, name, IsAlive: true, IsConsul: false, ImportTag.Parse(tag), cluster);
}
