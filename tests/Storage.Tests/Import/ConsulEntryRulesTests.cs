using Consul.Fast.Consensus;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Import.Core;
using Consul.Fast.Storage.State;
using static Consul.Fast.Storage.Tests.Import.ConsulCommands;

namespace Consul.Fast.Storage.Tests.Import;

/// <summary>
/// Consul's log has the config entries that it rejected. A step is <c>kind name fields</c>, or <c>kind name</c> for a deletion. The
/// outcomes follow Consul's source code.
/// </summary>
public sealed class ConsulEntryRulesTests
{
    private const string Permissive = """service-defaults db "MutualTLSMode":"permissive" """;
    private const string AllowPermissive = """mesh mesh "AllowEnablingPermissiveMutualTLS":true""";
    private const string Http = """service-defaults pay "Protocol":"http" """;
    private const string Export = """exported-services default "Services":[{"Name":"pay","Consumers":[{"Peer":"p"}]}]""";
    private const string ExportAll = """exported-services default "Services":[{"Name":"*","Consumers":[{"Peer":"p"}]}]""";
    private const string ToDatacenter = """service-resolver pay "Redirect":{"Datacenter":"dc2"}""";
    private const string ToTill = """service-resolver pay "Redirect":{"Service":"till"}""";
    private const string ToPeer = """service-resolver pay "Redirect":{"Service":"till","Peer":"p"}""";
    private const string FailoverToTill = """service-resolver pay "Failover":{"*":{"Service":"till"}}""";
    private const string FailoverToDatacenter = """service-resolver pay "Failover":{"*":{"Targets":[{"Datacenter":"dc2"}]}}""";
    private const string TillToDatacenter = """service-resolver till "Redirect":{"Datacenter":"dc2"}""";
    private const string TillToOwnPeer = """service-resolver till "Redirect":{"Service":"till","Peer":"p"}""";
    private const string Subsets = """ "DefaultSubset":"v1","Subsets":{"v1":{"OnlyPassing":true}}""";
    private const string TillWithSubsets = "service-resolver till" + Subsets;
    private const string ShopToPay = """service-resolver shop "Redirect":{"Service":"pay"}""";
    private const string Intentions = """service-intentions pay "Sources":[{"Name":"web","Action":"allow"}]""";
    private const string Provider = """jwt-provider okta "Issuer":"i" """;
    private const string UsesProvider = Intentions + ""","JWT":{"Providers":[{"Name":"okta"}]}""";

    [Theory]
    [InlineData("1.16.3", Permissive)]
    [InlineData("1.21.4", AllowPermissive, """mesh mesh "ValidateClusters":true""", Permissive)]
    [InlineData("1.13.8", ToDatacenter, Export)]
    [InlineData("1.21.4", ToDatacenter, ExportAll)]
    [InlineData("1.21.4", Export, ToDatacenter)]
    [InlineData("1.21.4", ExportAll, ToTill)]
    [InlineData("1.21.4", ToTill, Export, "service-resolver pay")]
    [InlineData("1.21.4", ToTill, Export, TillToDatacenter)]
    [InlineData("1.15.4", Export, FailoverToTill)]
    [InlineData("1.16.0", Http, Export, ToPeer)]
    [InlineData("1.16.0", Http, Export, FailoverToDatacenter)]
    [InlineData("1.21.4", Http, TillWithSubsets, ToPeer)]
    [InlineData("1.21.4", Http, ToPeer, TillWithSubsets)]
    [InlineData("1.21.4", ToPeer, """service-resolver till "Redirect":{"Service":"pay"}""")]
    [InlineData("1.21.4", """service-defaults till "ExternalSNI":"x" """, TillToOwnPeer)]
    [InlineData("1.21.4", Provider, Intentions + ""","JWT":{"Providers":[{"Name":"Okta"}]}""")]
    public void Change_that_only_Consul_rejects_is_skipped(string version, params string[] steps)
    {
        Assert.False(IsLastApplied(version, steps));
        Assert.True(IsLastApplied(version: null, steps));
    }

    [Theory]
    [InlineData("1.21.4", AllowPermissive, Permissive)]
    [InlineData("1.21.4", AllowPermissive, Permissive, "mesh mesh", Permissive + ""","Protocol":"http" """)]
    [InlineData("1.12.9", ToDatacenter, Export)]
    [InlineData("1.21.4", ToDatacenter, """exported-services default "Services":[{"Name":"Pay","Consumers":[{"Peer":"p"}]}]""")]
    [InlineData("1.21.4", ToTill, Export)]
    [InlineData("1.21.4", ToTill, ExportAll, "service-resolver pay")]
    [InlineData("1.21.4", Export, "exported-services default", ToDatacenter)]
    [InlineData("1.21.4", Export, "service-resolver pay" + Subsets)]
    [InlineData("1.21.4", Http, """service-defaults till "Protocol":"http" """, Export, ToTill)]
    [InlineData("1.16.0", Export, FailoverToTill)]
    [InlineData("1.15.4", Http, Export, ToPeer)]
    [InlineData("1.15.4", Http, Export, FailoverToDatacenter)]
    [InlineData("1.21.4", Http, ToPeer)]
    [InlineData("1.21.4", TillWithSubsets, ToPeer)]
    [InlineData("1.21.4", Http, """service-resolver pay "Redirect":{"Service":"pay","Peer":"p"}""")]
    [InlineData("1.21.4", Http, Export, "service-resolver pay" + Subsets + ""","Failover":{"*":{"Targets":[{"Peer":"p"}]}}""")]
    [InlineData("1.21.4", Http, TillWithSubsets, """service-resolver pay "Failover":{"*":{"Targets":[{"Service":"till","Peer":"p"}]}}""")]
    [InlineData("1.21.4", Provider, UsesProvider)]
    [InlineData("1.16.0", Provider, UsesProvider, "jwt-provider okta")]
    public void Change_that_Consul_accepts_is_applied(string version, params string[] steps) => Assert.True(IsLastApplied(version, steps));

    [Theory]
    [InlineData(Provider, UsesProvider, "jwt-provider okta")]
    [InlineData(UsesProvider)]
    [InlineData(Http, ToTill)]
    public void Change_that_both_reject_is_skipped(params string[] steps)
    {
        Assert.False(IsLastApplied("1.16.1", steps));
        Assert.False(IsLastApplied(version: null, steps));
    }

    /// <summary>Consul checks the chains of the changed service, of its direct referrers, and of all destinations of intentions.</summary>
    [Theory]
    [InlineData("web", true)]
    [InlineData("shop", false)]
    public void Indirect_referrer_counts_only_with_intentions(string destination, bool isApplied) => Assert.Equal(isApplied, IsLastApplied(
        "1.21.4", ToTill, ShopToPay, Export.Replace("pay", "shop", StringComparison.Ordinal),
        Intentions.Replace("pay", destination, StringComparison.Ordinal), TillToDatacenter));

    [Theory]
    [InlineData("1.21.4", false)]
    [InlineData("1.15.4", true)]
    public void Invalid_chain_in_the_snapshot_blocks_unrelated_changes(string version, bool isApplied)
    {
        using var snapshot = new MemoryStream();
        var earlier = new LogReplay(snapshot: null, new Version(1, 15, 4));
        ulong index = 0;
        foreach (string step in new[] { Http, Export, ToPeer, Intentions }) earlier.Apply(new(++index, 1, EntryType.Command, Parse(step)));
        earlier.Capture().WriteTo(snapshot, CancellationToken.None);
        snapshot.Position = 0;
        var replay = new LogReplay(SnapshotReader.Read(snapshot), Version.Parse(version));
        replay.Apply(new(++index, 1, EntryType.Command, Parse("""service-defaults other "Protocol":"grpc" """)));
        Assert.Equal(isApplied, ConfigEntryWriter.Find(new StateEdit(replay.Capture().Tables), "service-defaults", "other") is not null);
    }

    [Theory]
    [InlineData("1.10.11", "[\"http\"]", false)]
    [InlineData("1.10.11", "\"http\"", true)]
    [InlineData(null, "[\"http\"]", true)]
    public void Malformed_default_protocol_fails_a_chain(string? version, string protocol, bool isApplied)
    {
        byte[] body = Encode(0, $$"""{"Name":"global","Config":{"protocol":{{protocol}}} }""")[1..];
        byte[] defaults = CommandBytes.Encode(22, writer => writer.WriteBytes(CommandBytes.Encode(0, inner =>
        {
            inner.WriteString(ConfigEntryKinds.ProxyDefaults);
            inner.WriteMapHeader(2);
            inner.WriteString("Op");
            inner.WriteString("upsert");
            inner.WriteString("Entry");
            inner.WriteBytes(body);
        }).AsSpan(1)));
        var state = new StateEdit(Apply(version, Parse(ToTill), defaults));
        Assert.Equal(isApplied, ConfigEntryWriter.Find(state, ConfigEntryKinds.ProxyDefaults, "global") is not null);
    }

    /// <summary>Asserts that every other step is applied.</summary>
    /// <param name="version">Null for this product's own log.</param>
    private static bool IsLastApplied(string? version, params string[] steps)
    {
        bool isApplied = true;
        for (int count = 1; count <= steps.Length; count++)
        {
            Assert.True(isApplied, $"step {count - 1} was rejected");
            string[] words = steps[count - 1].Split(' ', 3);
            var state = new StateEdit(Apply(version, [.. steps[..count].Select(Parse)]));
            IConfigEntry? stored = ConfigEntryWriter.Find(state, words[0], words[1]);
            isApplied = words.Length == 2 ? stored is null : stored?.ModifyIndex == (ulong)count;
        }

        return isApplied;
    }

    private static byte[] Parse(string step)
    {
        string[] words = step.Split(' ', 3);
        IEnumerable<string> fields = words[0] == ConfigEntryKinds.Mesh ? words[2..] : words[2..].Append($"\"Name\":\"{words[1]}\"");
        string operation = words.Length == 2 ? "delete" : "upsert";
        return EncodeEntry(words[0], $$"""{"Op":"{{operation}}","Entry":{ {{string.Join(',', fields)}} } }""");
    }
}
