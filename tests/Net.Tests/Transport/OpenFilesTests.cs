using System.Net.Sockets;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Platform.Linux;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

/// <summary>
/// Tests file descriptor exhaustion: clients are rejected or wait, cluster traffic is still served, and a warning is logged once.
/// </summary>
public sealed class OpenFilesTests
{
    private const int Limit = 1024;

    private readonly FakeTable _table = new();
    private readonly OpenFiles _files;

    public OpenFilesTests() => _files = new OpenFiles(_table);

    [Theory]
    [InlineData(10, true, true)]
    [InlineData(767, true, true)]
    [InlineData(768, false, true)]
    [InlineData(895, false, true)]
    [InlineData(896, false, false)]
    [InlineData(-1, false, false)]
    public void Descriptors_are_reserved_for_the_cluster_and_for_the_agent(int next, bool forClient, bool forCluster)
    {
        _table.Next = next;
        Assert.Equal((forClient, forCluster), (_files.HasCapacity(ConnectionUse.Client), _files.HasCapacity(ConnectionUse.Cluster)));
    }

    [Fact]
    public async Task Acceptor_waits_for_free_descriptors_and_logs_once()
    {
        _table.Next = Limit - 1;
        await using var port = new TestPort(files: _files);
        using Socket socket = await port.ConnectAsync((byte)ProtocolMode.Raft);
        int requestCount = _table.QueryCount;
        await Until.True(() => _table.QueryCount > requestCount + 3, "the acceptor looks for room");
        Assert.Equal(0, port.Acceptor.Connections);
        Assert.Single(port.Logger.Lines, static line => line.Contains("Open file limit almost reached"));
        _table.Next = 10;
        await port.Handlers.NextAsync();
    }

    [Fact]
    public async Task Reserved_descriptors_are_available_to_Raft_but_not_to_clients()
    {
        // With a limit this low, every descriptor a socket can get is in the reserve.
        (_table.Limit, _table.Next) = (1, 0);
        await using var port = new TestPort(files: _files);
        for (int i = 0; i < 3; i++)
        {
            using Socket client = await port.ConnectAsync((byte)ProtocolMode.Multiplexed);
            await TestPort.ClosedAsync(client);
        }

        using Socket server = await port.ConnectAsync((byte)ProtocolMode.Raft);
        (ProtocolMode mode, _) = await port.Handlers.NextAsync();
        Assert.Equal(ProtocolMode.Raft, mode);
        Assert.Single(port.Logger.Lines, static line => line.Contains("Open file limit almost reached"));
    }

    [Fact]
    public void Descriptor_limit_is_raised_to_the_hard_limit()
    {
        if (!OperatingSystem.IsLinux()) return;
        DescriptorTable.Raise();
        string row = File.ReadLines("/proc/self/limits").First(static line => line.StartsWith("Max open files", StringComparison.Ordinal));
        string[] limits = row["Max open files".Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(limits[1], limits[0]);
        var table = new DescriptorTable();
        Assert.Equal(limits[0], table.Limit.ToString(System.Globalization.CultureInfo.InvariantCulture));
        Assert.InRange(table.NextFree(), 3, table.Limit);
        Assert.True(OpenFiles.OfProcess.HasCapacity(ConnectionUse.Client));
    }

    private sealed class FakeTable : IDescriptorTable
    {
        private volatile int _next = 10;
        private volatile int _requestCount;

        public int Limit { get; set; } = OpenFilesTests.Limit;

        public int Next
        {
            set => _next = value;
        }

        public int QueryCount => _requestCount;

        public int NextFree()
        {
            Interlocked.Increment(ref _requestCount);
            return _next;
        }
    }
}
