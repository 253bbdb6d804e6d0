using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Import.Core;

namespace Consul.Fast.Storage.Tests.Import;

public sealed class ServerVersionsTests
{
    /// <summary>The voters are a, b and c. A registration is <c>server=version</c>; one in the snapshot also has its index.</summary>
    [Theory]
    [InlineData("", "", null)]
    [InlineData("a=1.15.4=1 b=1.15.4=2", "b=1.16.3-rc1", "1.16.3")]
    [InlineData("a=1.16.3=1 b=1.16.3=2 c=1.16.3=3", "b=1.21.4 c=1.21.4", "1.16.3")]
    [InlineData("", "a=1.7.3 b=1.7.3 b=1.10.12", "1.7.3")]
    [InlineData("a=1.16.3=1 b=1.16.3=2", "a=1.21.4 b=1.21.4", "1.21.4")]
    [InlineData("gone=1.16.3=1 a=1.21.4=2", "later=1.22.0", "1.21.4")]
    [InlineData("x=1.12.9=1", "y=1.21.4", "1.12.9")]
    [InlineData("a=1.21.4=9 b=1.10.12=2", "b=1.10.12", "1.10.12")]
    [InlineData("a=1.10.12=1 b=1.10.12=2", "a=1.21.4 b=1.21.4 c=1.10.12", "1.21.4")]
    [InlineData("a=1.21.4=1 b=1.21.4=2", "a=1.10.12", "1.21.4")]
    public void Version_is_that_of_Consuls_voters(string snapshot, string log, string? expected)
    {
        ServerVersions versions = new(), later = new();
        string[] commands = log.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        foreach (string record in snapshot.Split(' ', StringSplitOptions.RemoveEmptyEntries)) Observe(versions, record, index: null);
        for (int i = 0; i < commands.Length; i++) Observe(later, commands[i], 100 + (ulong)i);
        versions.Append(later);
        Assert.Equal(expected, versions.Find(["a", "b", "c"])?.ToString());
    }

    private static void Observe(ServerVersions versions, string registration, ulong? index)
    {
        string[] parts = [.. registration.Split('='), "0"];
        byte[] command = ConsulCommands.Encode(0, $$"""
            {"ID":"{{parts[0]}}","Node":"node-{{parts[0]}}",
             "Service":{"ID":"consul","ModifyIndex":{{parts[2]}},"Meta":{"raft_version":"3","version":"{{parts[1]}}"} } }
            """);
        versions.Observe(CommandType.Register, command.AsSpan(1), index);
    }
}
