//! What identifies the files of Midnight's ceremony.

/// SHA-256 of the file for each k from 0, as the crate `midnight-base-crypto` 1.0.2 publishes them.
const DIGESTS: [&str; 26] = [
    "59b30b3114a34ccbbfb599376e178fb8d9b3366cae2174c2f1da20e75847f823",
    "bbe04fe3c70d0c138447cb086b4baddc30cb8bb2a004114bc02e6f739516280e",
    "80e15568fa1a0117db893239be7fa5e34a6bcc3a8c3bfa7709534b9cb88eb6c1",
    "4be827a6472193df80d8f08b4b25a85baef436fdd1965d89b6af89f4ec4e99e2",
    "232f401fad10c7ddf8828d2aa4c85c6506c5da09795998cecaeb9f75fc8f6ada",
    "0a1c9229f315fc1868ff25f668fb83aec4d09f4f23a706b5197c692c619d72c6",
    "cf2ad6be7d0fedf5bec2aaa35f6be4aca33053d74268fdf5aa54fcb2891ea6df",
    "e82ae890c080188355f37feaffe91372584cd810615082d9143d4dec0453fd9d",
    "909b707551eaaea79828e883cde6fc46ab15986c3b1d791bed462c9e2805c933",
    "b9009f1098bcefffec3c461ab3a5e3a17f7e5599f0f08c70fcdc55a89227bcbd",
    "46b2290933cbed4c378889e4ba971f1a92888331ffb09466acd4ff61a1e2cb42",
    "9901589d7956ff58be0d85569b2f455b77b58c3758026ffb5bbe4807000b96d1",
    "ef08eb3fcf62df8f72c515cffa027e681808b530cb016eea104115545ef6d5c8",
    "d3324910969c4cc54143b8045b649e5c3a4bd5fb7b8f85fe1b770f640ce1c803",
    "fc253016885ec830e97808c9ec920bb5cab5c21af590380a6cb5eb0538e2b244",
    "724c7c3d779148bb113c7ee9c034b2f27db16e6bdf315fde90105a9bad00b1de",
    "09c877216d6589b370263e18af40a030a901b41a7a7c37ef58c9901db41f05c6",
    "4a9ef6c7c0619aab74eede44b13e753e3ba54508a02dd3b7106a949aabb73b74",
    "e8436dc5d8b598f169c127c745135d889744007e6d384ff126df8d1332522f86",
    "8e8dc15c4362f05c912f1e770559a3945db3e58a374def416ed5d3e65ad5b10e",
    "1cc62978558fdc1e445cd70cfd9a86ec3c2e2151b6d74811232d37faf9133ff1",
    "9cf1644a87f0f027ae5fc6278f91d823a6334ff3e338a29e2f2ef57d071ed64d",
    "e8ad5eed936d657a0fb59d2a55ba19f81a3083bb3554ef88f464f5377e9b2c2f",
    "09399d05f9f50875dfdd87dc9903d40c897eaafa9ec8cbb08bace853ecc36c0c",
    "b0e6fa7a4ab4a79a1e6560966f267556409db44bab6d5fab3711ad6c6b623207",
    "3289a751c938988cd2f54154d8722d1eda2cd11593064afdde82099b24ff4a58",
];

/// The file for 2^8 rows, so that small circuits need no download.
pub(super) static SMALLEST: &[u8] = include_bytes!("../../tests/data/bls_midnight_2p8");

/// A published file. It has k, the secret's powers, the Lagrange basis, and two points of the second group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MidnightFile {
    /// It is for circuits of up to 2^k rows.
    pub k: u32,
    /// Its SHA-256, in hex.
    pub sha256: &'static str,
}

impl MidnightFile {
    /// Where Midnight's own tools download the files.
    pub const SOURCE: &'static str = "https://srs.midnight.network";

    /// The secret's point in the second group. Each file ends with it, and a verifier needs no more.
    pub const SECRET: [u8; 192] = match SMALLEST.last_chunk() {
        Some(point) => *point,
        None => unreachable!(),
    };

    /// All files, the smallest first.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..).zip(DIGESTS).map(|(k, sha256)| Self { k, sha256 })
    }

    /// The file for 2^k rows.
    #[must_use]
    pub fn of(k: u32) -> Option<Self> {
        Self::all().nth(k as usize)
    }

    /// Its SHA-256.
    #[must_use]
    pub fn digest(self) -> [u8; 32] {
        hex::FromHex::from_hex(self.sha256).unwrap_or_default()
    }

    /// Its name at the source.
    #[must_use]
    pub fn name(self) -> String {
        format!("bls_midnight_2p{}", self.k)
    }

    /// Its length.
    #[must_use]
    pub fn bytes(self) -> u64 {
        super::halo2::bytes(crate::Curve::Bls12381, self.k)
    }
}
