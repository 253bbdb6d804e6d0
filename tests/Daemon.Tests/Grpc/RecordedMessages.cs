namespace Consul.Fast.Daemon.Tests.Grpc;

/// <summary>Messages recorded from Consul clients and servers, including their gRPC frame headers.</summary>
internal static class RecordedMessages
{
    public static IReadOnlyList<byte[]> Requests { get; } = Read('C');

    public static IReadOnlyList<byte[]> Events { get; } = Read('S');

    private static byte[][] Read(char side) =>
    [
        .. from line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors", "streaming.txt"))
           where line.Length > 2 && line[0] == side && line[1] == ' ' && char.IsAsciiHexDigit(line[2]) && char.IsAsciiHexDigit(line[3])
           select Convert.FromHexString(line[2..].Replace(" ", "", StringComparison.Ordinal)),
    ];
}
