using System.Buffers;
using System.Text;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Rpc;

/// <summary>Tests operator RPC bodies that appear in no capture, key by key in the order that the reference specifies.</summary>
public sealed class OperatorCodecTests
{
    private delegate void Writing<in T>(MsgPackWriter writer, T value);

    [Fact]
    public void Remove_peer_request_is_a_map_of_four_fields()
    {
        var request = new RaftRemovePeerRequest { Address = "a:1", Datacenter = "dc1", Id = "i", Token = "t" };
        byte[] encoded = Bytes(RaftRemovePeerRequestCodec.Write, request);
        Assert.Equal([0x84, .. Text("Address"), .. Text("a:1"), .. Text("Datacenter"), .. Text("dc1"), .. Text("ID"), .. Text("i"), .. Text("Token"), .. Text("t")], encoded);
        var reader = new MsgPackReader(encoded);
        Assert.Equal(request, RaftRemovePeerRequestCodec.Read(ref reader));
    }

    [Fact]
    public void Autopilot_request_carries_the_full_configuration()
    {
        var request = new AutopilotRequest
        {
            Cas = true,
            Datacenter = "dc1",
            Token = "t",
            Configuration = new AutopilotConfiguration
            {
                CleanupDeadServers = true,
                LastContactThresholdNs = 200_000_000,
                MaxTrailingLogs = 250,
                MinQuorum = 3,
                ServerStabilizationTimeNs = 10_000_000_000,
                RedundancyZoneTag = "z",
                DisableUpgradeMigration = true,
                UpgradeVersionTag = "v",
                CreateIndex = 4,
                ModifyIndex = 5,
            },
        };
        byte[] encoded = Bytes(AutopilotRequestCodec.Write, request);
        Assert.Equal([0x84, .. Text("CAS"), 0xc3, .. Text("Config"), 0x8a, .. Text("CleanupDeadServers"), 0xc3], encoded[..34]);
        var reader = new MsgPackReader(encoded);
        Assert.Equal(request, AutopilotRequestCodec.Read(ref reader));
        Assert.True(reader.AtEnd);
    }

    [Fact]
    public void Initial_state_has_nil_for_servers_and_voters()
    {
        byte[] encoded = Bytes(AutopilotReportCodec.Write, new AutopilotReport());
        Assert.Equal(
            [
                0x86, .. Text("Ext"), 0xc0, .. Text("FailureTolerance"), 0x00, .. Text("Healthy"), 0xc2, .. Text("Leader"), 0xa0,
                .. Text("Servers"), 0xc0, .. Text("Voters"), 0xc0,
            ],
            encoded);
        var reader = new MsgPackReader(encoded);
        Assert.Equivalent(new AutopilotReport(), OperatorMethods.AutopilotState.ReadReply(ref reader).Value, strict: true);
    }

    [Fact]
    public void Initial_health_has_nil_for_servers()
    {
        byte[] encoded = Bytes(AutopilotHealthCodec.Write, new AutopilotHealth(false, 0, []));
        Assert.Equal([0x83, .. Text("FailureTolerance"), 0x00, .. Text("Healthy"), 0xc2, .. Text("Servers"), 0xc0], encoded);
    }

    private static byte[] Bytes<T>(Writing<T> write, T value)
    {
        var output = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(output), value);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Text(string text) => [(byte)(0xa0 + text.Length), .. Encoding.ASCII.GetBytes(text)];
}
