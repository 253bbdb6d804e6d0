using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Coordinates;

/// <summary>This node's measurements of one peer: its last coordinate and the last three round-trip times.</summary>
internal struct PeerCoordinate
{
    public const int Samples = 3;

    public VivaldiCoordinate Coordinate;
    public bool HasCoordinate;
    private double _oldest;
    private double _middle;
    private double _newest;
    private int _count;

    /// <summary>The next entry in the free list.</summary>
    public int NextFree;

    /// <summary>Records a round-trip time and returns the median of the last three.</summary>
    public double Filter(double seconds)
    {
        (_oldest, _middle, _newest) = (_middle, _newest, seconds);
        _count = Math.Min(_count + 1, Samples);
        return _count switch
        {
            1 => _newest,
            2 => Math.Max(_middle, _newest),
            _ => Math.Max(Math.Min(_oldest, _middle), Math.Min(Math.Max(_oldest, _middle), _newest)),
        };
    }
}

/// <summary>The coordinates of measured peers, stored in one array and addressed by index.</summary>
internal sealed class PeerCoordinates
{
    private PeerCoordinate[] _all = [];
    private int _used;
    private int _free = MemberSlot.None;

    public ref PeerCoordinate this[int handle] => ref _all[handle];

    public int Rent()
    {
        if (_free != MemberSlot.None)
        {
            int handle = _free;
            _free = _all[handle].NextFree;
            _all[handle] = default;
            return handle;
        }

        if (_used == _all.Length) Array.Resize(ref _all, Math.Max(4, _used * 2));
        return _used++;
    }

    public void Return(int handle)
    {
        _all[handle].NextFree = _free;
        _free = handle;
    }
}
