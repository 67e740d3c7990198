//! Follows the images of a domain through snapshots, block copies and changes of media.

use super::edits::{Edits, escape};
use super::{Definition, attribute, select, writable_disks};
use crate::Error;
use roxmltree::Node;
use serde::{Deserialize, Serialize};

const CHANGING: &str = "changing";
/// Nightly backups may use a new overlay each time. The oldest paths stay, because old files of settings have them.
const FORMER_MAX: usize = 32;

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct Image {
    target: String,
    /// Empty for a drive without a medium.
    path: String,
    kind: String,
    format: String,
    /// The paths that this one has replaced.
    former: Vec<String>,
    /// Another disk that is attached in its place is no successor.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_detached: bool,
}

/// The images that a domain has last used.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct ImageRecord {
    images: Vec<Image>,
    /// libvirt may switch to another image at any moment.
    pub is_changing: bool,
}

fn image_of(disk: Node) -> Image {
    Image {
        target: attribute(disk, "target", "dev").unwrap_or_default().into(),
        path: ["file", "dev", "name"]
            .iter()
            .find_map(|name| attribute(disk, "source", name))
            .unwrap_or_default()
            .into(),
        kind: disk.attribute("type").unwrap_or("file").into(),
        format: attribute(disk, "driver", "type").unwrap_or("raw").into(),
        former: Vec::new(),
        is_detached: false,
    }
}

impl ImageRecord {
    /// An item that cannot be read leaves the images unknown.
    pub fn parse(items: &[String]) -> ImageRecord {
        let images = Vec::from_iter(items.iter().filter_map(|item| serde_json::from_str(item).ok()));
        ImageRecord { is_changing: images.len() < items.len(), images }
    }

    pub fn to_items(&self) -> Vec<String> {
        let images = self.images.iter().map(|image| serde_json::to_string(image).expect("it has only strings"));
        images.chain(self.is_changing.then(|| CHANGING.into())).collect()
    }

    /// Takes the images from the running domain, and returns whether one was replaced. `stable_path` returns the name
    /// of a path that holds on every node.
    pub fn follow(
        &mut self,
        stored: &Definition,
        live: &Definition,
        stable_path: impl Fn(&str) -> Option<String>,
    ) -> bool {
        let (configured, mut is_replaced) = (stored.images(), false);
        for mut image in live.images() {
            let typed = configured.iter().find(|it| it.target == image.target).map(|it| it.path.clone());
            let known = self.images.extract_if(.., |it| it.target == image.target).next();
            let seen = image.path.clone();
            let known_alias = known.as_ref().filter(|it| it.former.contains(&seen)).map(|it| it.path.clone());
            image.path = stable_path(&seen).or(known_alias.clone()).unwrap_or_else(|| seen.clone());
            // An administrator has given the domain another disk.
            let is_new =
                |known: &Image| typed.as_ref() == Some(&seen) && known.path != image.path && known_alias.is_none();
            let earlier = match known.filter(|known| !is_new(known)) {
                Some(known) if known.is_detached && known.path != image.path => {
                    self.images.push(known);
                    continue;
                }
                Some(known) => {
                    is_replaced |= known.path != image.path;
                    [known.former, vec![known.path]].concat()
                }
                None => Vec::from_iter(typed.clone()),
            };
            for path in earlier.into_iter().chain([seen]) {
                if path != image.path && !image.former.contains(&path) {
                    image.former.push(path);
                }
            }
            let surplus = (FORMER_MAX / 2..image.former.len()).find(|at| Some(&image.former[*at]) != typed.as_ref());
            if let Some(at) = surplus.filter(|_| image.former.len() > FORMER_MAX) {
                image.former.remove(at);
            }
            self.images.push(image);
        }
        // What is no longer in the XML or in the domain must not redirect a disk that is added later.
        let attached = live.images();
        self.images.retain_mut(|image| {
            let [is_attached, is_configured] =
                [&attached, &configured].map(|all| all.iter().any(|it| it.target == image.target));
            image.is_detached |= !is_attached;
            is_attached || is_configured
        });
        self.images.sort_by(|a, b| a.target.cmp(&b.target));
        is_replaced
    }
}

impl Definition {
    fn images(&self) -> Vec<Image> {
        self.read(|domain| select(domain, "devices/disk").into_iter().map(image_of).collect())
    }

    /// Returns the old and the new path of each writable disk that has another image in `later`.
    pub fn replaced_images(&self, later: &Definition) -> Vec<(String, String)> {
        let [old, new] =
            [self, later].map(|it| it.read(|domain| Vec::from_iter(writable_disks(domain).into_iter().map(image_of))));
        let successor = |old: Image| {
            let new =
                new.iter().find(|new| new.target == old.target && new.path != old.path && !new.path.is_empty())?;
            Some((old.path, new.path.clone()))
        };
        old.into_iter().filter_map(successor).collect()
    }

    /// Returns the path of each block device whose whole size the guest sees.
    pub fn raw_devices(&self) -> Vec<String> {
        let raw = self.images().into_iter().filter(|image| image.kind == "block" && image.format == "raw");
        raw.map(|image| image.path).collect()
    }

    /// Replaces each image that the domain has stopped using with its successor.
    pub fn with_images(&self, record: &ImageRecord) -> Result<Definition, Error> {
        self.edit(|domain, edits| {
            let disks = select(domain, "devices/disk");
            for disk in disks.iter().copied() {
                let (typed, is_writable) = (image_of(disk), writable_disks(domain).contains(&disk));
                // A disk gets another target with another bus.
                let has_moved = |it: &Image| is_writable && disks.iter().all(|other| image_of(*other).path != it.path);
                let is_match = |it: &&Image| it.path == typed.path || it.former.contains(&typed.path);
                let matches = || record.images.iter().filter(is_match);
                let current =
                    matches().find(|it| it.target == typed.target).or_else(|| matches().find(|it| has_moved(it)));
                let Some(current) = current else { continue };
                // A commit or a pull changes the chain, which libvirt reads from the images.
                select(disk, "backingStore").into_iter().for_each(|chain| edits.remove(chain));
                if current.path != typed.path {
                    set_image(disk, current, is_writable, edits);
                }
            }
            Ok(())
        })
    }

    /// Gives each writable block device the path that `rename` returns.
    pub fn with_device_paths(&self, rename: impl Fn(&str) -> Result<String, Error>) -> Result<Definition, Error> {
        self.edit(|domain, edits| {
            for source in writable_disks(domain).into_iter().flat_map(|disk| select(disk, "source")) {
                for (name, path) in ["dev", "file"].into_iter().filter_map(|name| Some((name, source.attribute(name)?)))
                {
                    if path.starts_with("/dev/") {
                        edits.set_attribute(source, name, &rename(path)?);
                    }
                }
            }
            Ok(())
        })
    }
}

fn set_image(disk: Node, image: &Image, is_writable: bool, edits: &mut Edits) {
    let (name, other) = if image.kind == "block" { ("dev", "file") } else { ("file", "dev") };
    let mut added = String::new();
    edits.set_attribute(disk, "type", &image.kind);
    match select(disk, "driver").first() {
        Some(driver) => edits.set_attribute(*driver, "type", &image.format),
        None => added += &format!("<driver name='qemu' type='{}'/>", escape(&image.format)),
    }
    match select(disk, "source").first() {
        Some(source) if is_writable && !image.path.is_empty() => {
            edits.remove_attribute(*source, other);
            edits.set_attribute(*source, name, &image.path);
        }
        source => {
            source.into_iter().for_each(|source| edits.remove(*source));
            // A medium that was inserted on one node must not keep the domain from starting on another.
            let policy = if image.kind == "file" { " startupPolicy='optional'" } else { "" };
            if !image.path.is_empty() {
                added += &format!("<source {name}='{}'{policy}/>", escape(&image.path));
            }
        }
    }
    edits.append(disk, &added);
}
