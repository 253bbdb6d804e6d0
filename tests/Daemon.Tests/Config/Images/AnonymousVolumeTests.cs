using Consul.Fast.Daemon.Files;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>The host directories of each container engine. <c>.ci/images</c> tests real mounts.</summary>
public sealed class AnonymousVolumeTests
{
    [Theory]
    [InlineData(true, "/var/lib/docker/volumes/ID/_data")]
    [InlineData(true, "/ID/_data")]
    [InlineData(true, "/home/me/.local/share/containers/storage/volumes/ID/_data")]
    [InlineData(true, "/var/lib/containerd/io.containerd.grpc.v1.cri/containers/ID/volumes/ID")]
    [InlineData(false, "/var/lib/docker/volumes/cluster_data/_data")]
    [InlineData(false, "/srv/consul/data")]
    [InlineData(false, "/")]
    [InlineData(false, "/var/lib/kubelet/pods/0c5d7b0e-5b1c-4c53-9d55-0f2f3f0f6c11/volumes/kubernetes.io~empty-dir/data")]
    [InlineData(false, "/var/lib/kubelet/plugins/kubernetes.io/csi/driver/ID/globalmount")]
    [InlineData(false, "/var/lib/docker/volumes/ID/_data/local-path-provisioner/pvc-0c5d7b0e_consul_data-consul-server-0")]
    public void Only_a_directory_with_an_engines_random_name_is_anonymous(bool expected, string directory) =>
        Assert.Equal(expected, ContainerVolumes.IsAnonymous(directory.Replace("ID", new string('a', 64), StringComparison.Ordinal)));
}
