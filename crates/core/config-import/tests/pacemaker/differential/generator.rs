//! Generates a CIB from a seed, with one top-level resource or constraint on each line.

use fastrand::Rng;
use std::fmt;

pub struct RandomCib {
    pub nodes: u32,
    random: Rng,
    is_opt_in: bool,
    stickiness: &'static str,
    units: Vec<Unit>,
    /// Each with one of the units that it names.
    constraints: Vec<(String, usize)>,
}

/// A top-level resource.
struct Unit {
    id: String,
    xml: String,
    primitives: Vec<String>,
    is_clone: bool,
    /// Equal for units that constraints connect.
    component: usize,
}

fn meta(owner: &str, name: &str, value: &str) -> String {
    match value {
        "" => String::new(),
        _ => format!(
            "<meta_attributes id='{owner}-meta'><nvpair id='{owner}-pair' name='{name}' value='{value}'/></meta_attributes>"
        ),
    }
}

impl RandomCib {
    pub fn new(seed: u64) -> RandomCib {
        let random = Rng::with_seed(seed);
        let mut cib = RandomCib {
            nodes: 0,
            random,
            is_opt_in: false,
            stickiness: "",
            units: Vec::new(),
            constraints: Vec::new(),
        };
        cib.nodes = cib.pick(&[2, 2, 2, 3, 3, 4]);
        cib.is_opt_in = cib.chance(10);
        cib.stickiness = cib.pick(&["", "", "1", "100", "1000", "INFINITY"]);
        for unit in 0..cib.pick(&[1, 2, 2, 3]) {
            cib.add_unit(unit);
            cib.add_locations(unit);
            for provider in 0..unit {
                if cib.chance(50) {
                    cib.connect(unit, provider);
                }
            }
        }
        cib
    }

    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.random.usize(..choices.len())].clone()
    }

    fn chance(&mut self, percent: u32) -> bool {
        self.random.u32(..100) < percent
    }

    fn add_unit(&mut self, index: usize) {
        let primitives = Vec::from_iter((0..self.pick(&[1, 1, 2, 3])).map(|member| format!("r{index}{member}")));
        let (mut id, mut xml) = (primitives[0].clone(), String::new());
        for id in &primitives {
            let threshold = meta(id, "migration-threshold", self.pick(&["", "", "", "1", "3"]));
            let monitor = format!("<operations><op id='{id}-op' name='monitor' interval='10s'/></operations>");
            xml += &format!(
                "<primitive id='{id}' class='ocf' provider='heartbeat' type='Dummy'>{threshold}{monitor}</primitive>"
            );
        }
        if primitives.len() > 1 {
            id = format!("g{index}");
            xml = format!("<group id='{id}'>{xml}</group>");
        }
        let is_clone = self.chance(20);
        if is_clone {
            id = format!("c{index}");
            xml = format!("<clone id='{id}'>{}{xml}</clone>", meta(&id, "interleave", self.pick(&["", "true"])));
        }
        self.units.push(Unit { id, xml, primitives, is_clone, component: index });
    }

    /// Returns the ID of the unit, or sometimes that of a member.
    fn subject(&mut self, unit: usize) -> String {
        match !self.units[unit].is_clone && self.chance(20) {
            true => self.pick(&self.units[unit].primitives.clone()),
            false => self.units[unit].id.clone(),
        }
    }

    fn add_constraint(&mut self, unit: usize, tag: &str, attributes: String) {
        self.constraints.push((format!("<rsc_{tag} id='k{}' {attributes}/>", self.constraints.len()), unit));
    }

    fn add_locations(&mut self, unit: usize) {
        for node in (1..=self.nodes).chain([1]) {
            if self.chance(if self.is_opt_in { 80 } else { 50 }) {
                let score = self.pick(&["-INFINITY", "-70", "0", "10", "50", "100", "150", "200", "500", "INFINITY"]);
                let id = self.subject(unit);
                self.add_constraint(unit, "location", format!("rsc='{id}' node='n{node}' score='{score}'"));
            }
        }
    }

    fn connect(&mut self, unit: usize, provider: usize) {
        let (then, first) = (self.subject(unit), self.subject(provider));
        let score = self.pick(&["INFINITY", "INFINITY", "INFINITY", "INFINITY", "100", "-100", "-INFINITY", ""]);
        if !score.is_empty() {
            self.add_constraint(unit, "colocation", format!("rsc='{then}' with-rsc='{first}' score='{score}'"));
        }
        if score.is_empty() || self.chance(75) {
            let kind = if self.chance(85) { "Mandatory" } else { "Optional" };
            let (first, then) =
                if self.units[provider].is_clone && self.chance(15) { (then, first) } else { (first, then) };
            self.add_constraint(unit, "order", format!("first='{first}' then='{then}' kind='{kind}'"));
        }
        let [from, to] = [unit, provider].map(|it| self.units[it].component);
        self.units.iter_mut().filter(|it| it.component == from).for_each(|it| it.component = to);
    }

    /// Returns the primitives that a finding on this line of [`RandomCib::to_xml`] can affect.
    pub fn resources_related_to(&self, line: usize) -> impl Iterator<Item = &String> {
        let mut units = (0..self.units.len()).chain(self.constraints.iter().map(|(_, unit)| *unit));
        let component = line.checked_sub(2).and_then(|index| units.nth(index)).map(|it| self.units[it].component);
        self.units.iter().filter(move |it| Some(it.component) == component).flat_map(|it| &it.primitives)
    }

    pub fn to_xml(&self) -> String {
        let options = [("stonith-enabled", false), ("symmetric-cluster", !self.is_opt_in)];
        let options =
            options.map(|(name, value)| format!("<nvpair id='{name}' name='{name}' value='{value}'/>")).concat();
        let each_node = |tag, more| {
            String::from_iter((1..=self.nodes).map(|it| format!("<{tag} id='{it}' uname='n{it}' {more}/>")))
        };
        let (nodes, states) = (
            each_node("node", ""),
            each_node("node_state", "in_ccm='true' crmd='online' join='member' expected='member'"),
        );
        let resources = String::from_iter(self.units.iter().map(|it| format!("\n{}", it.xml)));
        let constraints = String::from_iter(self.constraints.iter().map(|(xml, _)| format!("\n{xml}")));
        let defaults = meta("defaults", "resource-stickiness", self.stickiness);
        format!(
            "<cib validate-with='none' crm_feature_set='3.2.0' epoch='1' num_updates='0' admin_epoch='0' have-quorum='1'><configuration>\
             <crm_config><cluster_property_set id='options'>{options}</cluster_property_set></crm_config>\
             <rsc_defaults>{defaults}</rsc_defaults><nodes>{nodes}</nodes><resources>{resources}</resources>\
             <constraints>{constraints}</constraints></configuration><status>{states}</status></cib>"
        )
    }
}

/// A summary for the output of a failed test.
impl fmt::Display for RandomCib {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let units = Vec::from_iter(self.units.iter().map(|it| (&it.id, it.primitives.len())));
        writeln!(f, "{} nodes, opt-in {}, stickiness {:?}, {units:?}", self.nodes, self.is_opt_in, self.stickiness)?;
        self.constraints.iter().try_for_each(|(xml, _)| writeln!(f, "{xml}"))
    }
}
