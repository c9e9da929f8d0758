using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>The secret that authorizes drills on local storage, whose HTTP port every user of the machine can reach.</summary>
internal static class DrillToken
{
    /// <summary>One for the home folder, because a pool's nodes take drills from the supervisors of its clusters.</summary>
    public static string FilePath => Path.Combine(RepositoryLayout.Home, "drill-token");

    /// <summary>The token. The first drill creates it.</summary>
    public static string Read()
    {
        if (!File.Exists(FilePath))
        {
            string own = $"{FilePath}.{Path.GetRandomFileName()}";
            WholeFile.Replace(own, ClusterLogins.NewPassword(), isDurable: true);
            try
            {
                File.Move(own, FilePath, overwrite: false);
            }
            catch (IOException) when (File.Exists(FilePath))
            {
                // Another drill was first.
                File.Delete(own);
            }
        }

        return File.ReadAllText(FilePath);
    }
}
