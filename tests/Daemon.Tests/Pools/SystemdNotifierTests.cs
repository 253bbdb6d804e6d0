using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Tests.Pools;

public sealed class SystemdNotifierTests : IDisposable
{
    private readonly string _path = $"{Path.GetTempPath()}{Guid.NewGuid():N}";

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Readiness_is_sent_to_the_socket(bool isAbstract)
    {
        using Socket socket = Listen(isAbstract ? "\0" + _path : _path);
        Assert.Null(await new SystemdNotifier(isAbstract ? "@" + _path : _path).ReadyAsync());
        byte[] message = new byte[64];
        Assert.Equal("READY=1", Encoding.ASCII.GetString(message, 0, socket.Receive(message)));
    }

    [Fact]
    public async Task Missing_or_invalid_socket_returns_an_error()
    {
        Assert.Equal("No socket", await new SystemdNotifier("").ReadyAsync());
        Assert.Equal(
            "dial unixgram /nowhere/to/send: connect: no such file or directory", await new SystemdNotifier("/nowhere/to/send").ReadyAsync());
        string tooLong = new('a', 200);
        Assert.Equal($"dial unixgram {tooLong}: connect: invalid argument", await new SystemdNotifier(tooLong).ReadyAsync());
    }

    [Fact]
    public async Task Write_to_a_full_socket_times_out()
    {
        using Socket socket = Listen(_path);
        using var other = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { Blocking = false };
        other.Connect(new UnixDomainSocketEndPoint(_path));
        Assert.Throws<SocketException>((Action)(() =>
        {
            while (true) other.Send("x"u8);
        }));
        Assert.Equal($"write unixgram {_path}: i/o timeout", await new SystemdNotifier(_path, TimeSpan.FromMilliseconds(50)).ReadyAsync());
    }

    private static Socket Listen(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { ReceiveTimeout = 30_000 };
        socket.Bind(new UnixDomainSocketEndPoint(path));
        return socket;
    }
}
