namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>An encoded request that contains a decimal counter, so that every use differs without encoding the request again.</summary>
internal sealed class CountingRequest
{
    private readonly byte[] _request;
    private readonly List<int> _positions = [];

    /// <param name="encode">Encodes the request with the counter's digits. The digit that it writes first changes fastest.</param>
    public CountingRequest(Func<string, byte[]> encode)
    {
        _request = encode("000000");
        byte[] other = encode("111111");
        for (int i = 0; i < other.Length; i++)
        {
            if (other[i] != _request[i]) _positions.Add(i);
        }
    }

    /// <summary>Returns the request, which is valid until the next call.</summary>
    public byte[] Advance()
    {
        foreach (int position in _positions)
        {
            if (++_request[position] <= '9') break;
            _request[position] = (byte)'0';
        }

        return _request;
    }
}
